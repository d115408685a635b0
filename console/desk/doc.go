// Package desk is the server through which the officers and programs of one member work. It has the
// profile and the signing key, so that they need none.
//
//   - config.go: desk.yaml
//   - desk.go: opens the folder and the profile
//   - serve.go: the ports
//   - watch.go: readiness, and warnings about the nodes
//   - merchants.go: keeps the table of merchants current
//   - announce.go: tells the webhook what is urgent
//   - probes.go: probes and metrics
//   - backup.go: the folder as an archive
//
// Its parts are the packages signin, team, trail, merchants, webhook and programs. The
// pages are those of package console.
//
// Each session gets its own console, so no session can access another's searches. One table in
// console/desk.go defines the role for each route, and decides which links and forms are removed from a page.
// A proposal is a stored form, which is submitted to the console's usual handler once it is approved.
package desk
