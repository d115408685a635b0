// Asks risknet before each authorization, over gRPC. Once: npm install
//
//     echo T-1 9900 0102/4711 | node check.mjs TLS NODE [NODE]
//
// TLS is a directory with ca.pem, tls.pem and tls.key. NODE is the address of a node of your
// institution (listen.api). Each line of the input is a payment: transaction id, amount in fen,
// merchant. docs/integrate/ says what else to send, and what each answer asks of you.
import { createInterface } from 'node:readline'
import { Node } from './node.mjs'

const DEADLINE = 1000 // milliseconds that an authorization can wait for one node

function ask(node, question) {
  return new Promise((resolve, reject) => {
    node.client().check(question, { deadline: Date.now() + DEADLINE }, (error, answer) => error ? reject(error) : resolve(answer))
  })
}

const REFUSED = [3, 7] // INVALID_ARGUMENT and PERMISSION_DENIED: other nodes would say the same

// The answer of the first node that gives one, else undefined.
async function check(nodes, question) {
  for (const node of [...nodes]) {
    try {
      return await ask(node, question)
    } catch (error) {
      if (REFUSED.includes(error.code)) return { refused: error.details }
      console.log(`${node.address}: ${node.explain(error)}`)
      nodes.push(nodes.shift()) // the next payment begins with a node that answers
    }
  }
}

function describe(answer) {
  if (!answer) return 'step_up, because no node has answered' // no answer is never an allow
  if (answer.refused) return `step_up, because the node refuses the question: ${answer.refused}`
  let text = `${answer.advice}, response code ${answer.response_code}, decision ${answer.decision_id}`
  if (answer.settlement) text += `; the payee's money: ${answer.settlement}` // whatever the advice is
  if (answer.payer_warning) text += `; tell the payer: ${answer.payer_warning}`
  if (answer.stale) text += '; the node has lost touch with the others'
  if (answer.unenforced) text += '; your institution is not in production yet or is suspended: ignore this answer'
  return text
}

const [tls, ...addresses] = process.argv.slice(2)
const nodes = addresses.map(address => new Node(address, tls, 'Checks'))
for await (const line of createInterface({ input: process.stdin })) {
  const [transaction, fen, merchant] = line.split(' ')
  const answer = await check(nodes, {
    payment: { transaction_id: transaction, amount: Number(fen), currency: 'CNY' },
    subjects: [{ role: 'payee', kind: 'merchant', value: merchant }]
  })
  console.log(`${transaction}: ${describe(answer)}`)
}
process.exit() // gRPC would keep its connections open
