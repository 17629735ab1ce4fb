/** Alerts that must fire for a pool that is almost or completely used. */

export interface Firing {
  readonly alert: string
  /** In addition to the labels of the rule. */
  readonly labels: Readonly<Record<string, string>>
  readonly message: string
}

export const usage = (pool: string, percent: number, value: number): Firing => ({
  alert: `MetalLBAddressPoolUsage${percent}Percent`,
  labels: { pool },
  message: `address pool ${pool} is more than ${percent}% used: ${value}%`,
})

export const exhausted = (pool: string): Firing[] => [
  {
    alert: 'MetalLBAddressPoolExhausted',
    labels: { pool },
    message: `address pool ${pool} has no free address for more than a minute`,
  },
]

export const familyFull = (pool: string, family: string): Firing => ({
  alert: 'BellwetherPoolFamilyExhausted',
  labels: { pool, family },
  message: `address pool ${pool} has no free ${family} address for more than a minute`,
})
export const soonFull = (pool: string, family: string): Firing => ({
  alert: 'BellwetherPoolExhaustionForecast',
  labels: { pool, family },
  message: `address pool ${pool} will run out of ${family} addresses within a day`,
})
