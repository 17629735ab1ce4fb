/** The response of a fake API server to the list of a reflector. */
import type { ApiRequest } from '../../src/adapters/kubernetes/http.ts'

/** Passes the list to the reader of the request, as KubeHttp does. */
export function answerList({ read }: ApiRequest, list: object): Promise<unknown> {
  async function* body() {
    yield await Promise.resolve(Buffer.from(JSON.stringify(list)))
  }
  return read ? read(body()) : Promise.resolve(list)
}
