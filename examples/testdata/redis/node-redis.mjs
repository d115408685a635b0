// node-redis as it comes: node node-redis.mjs URL [TLS]
import { readFileSync } from 'node:fs'
import { createClient } from 'redis'

const [url, tls] = process.argv.slice(2)
const files = tls && { ca: readFileSync(`${tls}/ca.pem`), cert: readFileSync(`${tls}/tls.pem`), key: readFileSync(`${tls}/tls.key`) }
const client = await createClient({ url, socket: files && { tls: true, ...files } }).connect()

// Prints the answer, or the message of the exception.
async function show(name, lookup) {
  try {
    console.log(name, ...[await lookup()].flat())
  } catch (error) {
    console.log(name, 'throws', (error.replies?.[error.errorIndexes[0]] ?? error).message)
  }
}

await show('unreadable', () => client.sIsMember('risk:ip', 'x'))
await show('unlisted', () => client.sIsMember('risk:ip', '198.51.100.1'))
await show('listed', () => client.sIsMember('risk:ip', '203.0.113.9'))
await show('many', () => client.smIsMember('risk:ip', ['203.0.113.9', '198.51.100.1']))
await show('transaction', () => client.multi().sIsMember('risk:ip', '203.0.113.9').sIsMember('risk:ip', '198.51.100.1').exec())
await show('check', async () => JSON.parse(await client.sendCommand(['RISK.CHECK', 'payer.ip=203.0.113.9'])).advice)
await client.close()
