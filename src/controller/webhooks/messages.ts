/** Messages between the main thread and the webhook thread, which answers all reviews. */
import type { LogMessage } from '../../adapters/process/main-port.ts'
import type { TlsSettings } from '../../adapters/http/tls-settings.ts'
import type { TlsKeyPair } from '../../adapters/http/x509.ts'
import type { ClusterObjects } from '../../core/admission/cluster-objects.ts'
import type { OpenElbKind } from '../../core/openelb/translation.ts'

export type KnownKind = keyof ClusterObjects | OpenElbKind

/** An object that reviews are compared with. */
export interface KnownObject {
  readonly of: KnownKind
  /** Unique among the objects of `of`. */
  readonly key: string
  /** One or several elements of the list in ClusterObjects. Undefined: deleted. */
  readonly object: unknown
}

export type MainToWebhooks =
  | ({ readonly kind: 'object' } & KnownObject)
  /** The first one starts the server. */
  | { readonly kind: 'certificate'; readonly certificate: TlsKeyPair }
  | { readonly kind: 'stop' }

export type WebhooksToMain = { readonly kind: 'listening'; readonly port: number } | LogMessage

/** `workerData` of the webhook thread. */
export interface WebhookThreadOptions {
  /** 0: any free port. */
  readonly port: number
  readonly http2: boolean
  readonly tls: TlsSettings
  /** The only namespace from which the configuration is read. */
  readonly namespace: string
  /** Kinds of which the main thread sends objects. */
  readonly kinds: readonly KnownKind[]
  /** Also reviews the kinds of OpenELB. */
  readonly openelb: boolean
}
