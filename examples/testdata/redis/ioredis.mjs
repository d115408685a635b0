// ioredis as it comes: node ioredis.mjs URL [TLS]
import { readFileSync } from 'node:fs'
import Redis from 'ioredis'

const [url, tls] = process.argv.slice(2)
const files = tls && { ca: readFileSync(`${tls}/ca.pem`), cert: readFileSync(`${tls}/tls.pem`), key: readFileSync(`${tls}/tls.key`) }
const client = new Redis(url, files ? { tls: files } : {})

// Prints the answer, or the message of the exception.
async function show(name, lookup) {
  try {
    console.log(name, ...[await lookup()].flat())
  } catch (error) {
    console.log(name, 'throws', error.message)
  }
}

// exec() does not throw. It returns an error or a value for each command.
const values = answers => answers.map(([error, value]) => { if (error) throw error; return value })

await show('unreadable', () => client.sismember('risk:ip', 'x'))
await show('unlisted', () => client.sismember('risk:ip', '198.51.100.1'))
await show('listed', () => client.sismember('risk:ip', '203.0.113.9'))
await show('many', () => client.smismember('risk:ip', '203.0.113.9', '198.51.100.1'))
await show('transaction', () => client.multi().sismember('risk:ip', '203.0.113.9').sismember('risk:ip', '198.51.100.1').exec().then(values))
await show('check', async () => JSON.parse(await client.call('RISK.CHECK', 'payer.ip=203.0.113.9')).advice)
await client.quit()
