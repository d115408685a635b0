// Asks risknet before each authorization, over gRPC. Once: npm install
//
//     echo T-1 9900 0102/4711 | node check.mjs TLS NODE [NODE]
//
// TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
// institution (listen.api). Each line of the input is a payment: transaction id, amount in fen,
// merchant. With RISKNET_MODE=shadow, your own system decides. See docs/integrate/check.md.
import { createInterface } from 'node:readline'
import { Node } from './node.mjs'

const DEADLINE = 1000 // milliseconds that an authorization can wait for one node

function ask(node, question) {
  return new Promise((resolve, reject) => {
    node.client().check(question, { deadline: Date.now() + DEADLINE }, (error, answer) => error ? reject(error) : resolve(answer))
  })
}

const REFUSED = [3, 7] // INVALID_ARGUMENT and PERMISSION_DENIED: other nodes would say the same
const KNOWN = ['allow', 'observe', 'step_up', 'limit', 'delay_settlement', 'hold_funds', 'deny']
const MAX_IN_SHADOW = 1000 // checks that wait for a node

// The first fresh answer, else a stale one, else undefined. The node that has failed last is asked last.
async function check(nodes, question) {
  let stale
  for (const node of [...nodes].sort((a, b) => (a.failedAt ?? 0) - (b.failedAt ?? 0))) {
    try {
      const answer = await ask(node, question)
      if (!answer.stale) return answer
      stale = answer
    } catch (error) {
      if (REFUSED.includes(error.code)) return { refused: error.details }
      console.log(`${node.address}: ${node.explain(error)}`)
    }
    node.failedAt = performance.now()
  }
  return stale
}

const adviceOf = answer => KNOWN.includes(answer?.advice) ? answer.advice : 'step_up'

function describe(answer) {
  if (!answer) return 'step_up, because no node has answered' // no answer is never an allow
  if (answer.refused) return `step_up, because the node refuses the question: ${answer.refused}`
  if (answer.unenforced) return 'your own system decides'
  let text = `${adviceOf(answer)}, response code ${answer.response_code}, decision ${answer.decision_id}`
  if (answer.settlement) text += `; the payee's money: ${answer.settlement}` // whatever the advice is
  if (answer.payer_warning) text += `; tell the payer: ${answer.payer_warning}`
  if (answer.stale) text += '; the node has lost touch with the others'
  return text
}

const [tls, ...addresses] = process.argv.slice(2)
const nodes = addresses.map(address => new Node(address, tls, 'Checks'))
const isShadow = process.env.RISKNET_MODE === 'shadow'
const waiting = new Set()
for await (const line of createInterface({ input: process.stdin })) {
  const [transaction, fen, merchant] = line.split(' ')
  if (isShadow) console.log(`${transaction}: your own system decides`)
  if (isShadow && waiting.size >= MAX_IN_SHADOW) continue
  const checked = check(nodes, {
    payment: { transaction_id: transaction, amount: Number(fen), currency: 'CNY' },
    subjects: [{ role: 'payee', kind: 'merchant', value: merchant }]
  }).then(answer => {
    console.log(isShadow ? `${transaction} would get ${adviceOf(answer)}` : `${transaction}: ${describe(answer)}`)
    waiting.delete(checked)
  })
  waiting.add(checked)
}
await Promise.all(waiting)
process.exit() // gRPC would keep its connections open
