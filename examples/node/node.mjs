// A connection to a node over gRPC, for check.mjs and alerts.mjs.
import { existsSync, readFileSync, statSync } from 'node:fs'
import { isIP } from 'node:net'
import { checkServerIdentity } from 'node:tls'
import { fileURLToPath } from 'node:url'
import grpc from '@grpc/grpc-js'
import protoLoader from '@grpc/proto-loader'

// The directory api of the repository: in a clone, or copied beside this file.
const api = ['api', '../../api'].map(path => fileURLToPath(new URL(path, import.meta.url))).find(existsSync)
if (!api) throw new Error('copy the directory api of the repository beside node.mjs')

const services = grpc.loadPackageDefinition(protoLoader.loadSync('risknet/v1/check.proto', {
  includeDirs: [api],
  keepCase: true, // fields have the names of check.proto; other names are dropped without an error
  defaults: true,
  longs: String
})).risknet.v1

const options = {
  'grpc.enable_http_proxy': 0, // https_proxy is for the web
  'grpc.max_reconnect_backoff_ms': 1000, // after a long outage it would be two minutes
  // If a connection is lost silently, calls time out and streams wait forever. With these it ends within 15 seconds.
  'grpc.keepalive_time_ms': 10000,
  'grpc.keepalive_timeout_ms': 5000,
  'grpc.keepalive_permit_without_calls': 1
}

export class Node {
  constructor(address, tls, service) {
    Object.assign(this, { address, tls, service })
  }

  // gRPC reads a certificate once, so a new one needs a new client, but no restart.
  client() {
    const written = statSync(`${this.tls}/tls.pem`).mtimeMs
    if (written !== this.written) {
      const [ca, key, certificate] = ['ca.pem', 'tls.key', 'tls.pem'].map(file => readFileSync(`${this.tls}/${file}`))
      this.stub?.close()
      // gRPC sends the host as the TLS server name, and Node.js refuses an IP address there. So we send a
      // placeholder, and still verify the certificate against the real host.
      const host = this.address.replace(/:\d+$/, '').replace(/^\[|]$/g, '')
      const credentials = grpc.credentials.createSsl(ca, key, certificate, { checkServerIdentity: (_, peer) => checkServerIdentity(host, peer) })
      const serverName = { 'grpc.ssl_target_name_override': isIP(host) ? 'risknet.invalid' : host }
      this.stub = new services[this.service](this.address, credentials, { ...options, ...serverName })
      this.written = written
    }
    return this.stub
  }

  explain(error) {
    const text = error.details || error.message
    return text.includes('alert')
      ? `it refuses the certificate ${this.tls}/tls.pem, which may be revoked, expired or of another CA, or have too many connections`
      : text
  }
}
