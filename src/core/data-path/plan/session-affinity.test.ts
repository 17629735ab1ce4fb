import assert from 'node:assert/strict'
import { test } from 'node:test'
import { buildAffinityReset } from './session-affinity.ts'

const SETS = `table ip kube-proxy {
	set cluster-ips {
		type ipv4_addr
	}
	set affinity-GTK6MW7G-ns5/svc5/tcp/p80__10.180.0.3/80 {
		type ipv4_addr
		size 65535
		flags dynamic,timeout
		timeout 3h
	}
	set affinity-5OJB2KTY-ns5/svc5/tcp/p80__10.180.0.31/80 {
	}
}
table ip6 kube-proxy {
	set affinity-XHCGG7VK-ns5/svc5/tcp/p80__fd00.10.180..3/80 {
	}
}
table ip other {
	set affinity-GTK6MW7G-ns5/svc5/tcp/p80__10.180.0.3/80 {
	}
}
`

test('data-path/session-affinity: empties the sets of the dead endpoints only', () => {
  assert.equal(
    buildAffinityReset(SETS, new Set(['10.180.0.3', 'fd00:10:180::3'])),
    `flush set ip kube-proxy affinity-GTK6MW7G-ns5/svc5/tcp/p80__10.180.0.3/80
flush set ip6 kube-proxy affinity-XHCGG7VK-ns5/svc5/tcp/p80__fd00.10.180..3/80
`,
  )
  assert.equal(buildAffinityReset(SETS, new Set(['10.180.0.4'])), '')
  assert.equal(buildAffinityReset('', new Set(['10.180.0.3'])), '')
})
