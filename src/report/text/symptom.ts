/** Parts of a problem that a speaker reports. They have their own JSON keys, because scripts compare the text before them. */
export interface Symptom {
  /** `GossipPortBlocked`: the reason of its event. */
  readonly code?: string
  /** What the speaker has seen. */
  readonly symptom?: string
}

/** Returns one line for people. */
export const withSymptom = (text: string, symptom: string | undefined): string =>
  symptom === undefined ? text : `${text}: ${symptom}`

export const pickSymptom = ({ code, symptom }: Symptom): Symptom => ({
  ...(code !== undefined && { code }),
  ...(symptom !== undefined && { symptom }),
})
