/** Check of the `Host` header. Without it, a website could read a forwarded port by DNS rebinding. */

export const isLocalHost = (host = ''): boolean =>
  /^(?:localhost|127\.0\.0\.1|\[::1\])(?::\d{1,5})?$/i.test(host)

export const USE_LOCAL_HOST = 'use localhost or 127.0.0.1 with kubectl port-forward'
