/** Returns a key for maps by address. Each datagram needs several, so it is not the text of the address. */
export const addressKey = (ip: Uint8Array): string =>
  String.fromCharCode.apply(undefined, ip as unknown as number[])
