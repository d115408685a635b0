// Tells of payments that should not have passed, because their payee was listed afterwards, and of stopped ones that can
// go on, because the rules have changed. Once: npm install
//
//     node alerts.mjs TLS NODE
//
// TLS and NODE are as for check.mjs. One node is enough: each has the alerts of all your payments.
import { setTimeout as pause } from 'node:timers/promises'
import { Node } from './node.mjs'

async function watch(node) {
  let cursor = 0 // of the last alert. Keep it in your database: after a restart you go on behind it.
  for (;;) {
    try {
      for await (const alert of node.client().watchAlerts({ after: cursor, follow: true })) {
        console.log(`${alert.transaction_id}: ${alert.what}, ${alert.advice_now} instead of ${alert.advice_then}`)
        cursor = alert.cursor
      }
    } catch (error) {
      console.log(`${node.address}: ${node.explain(error)}`)
    }
    await pause(1000)
  }
}

const [tls, address] = process.argv.slice(2)
await watch(new Node(address, tls, 'Alerts'))
