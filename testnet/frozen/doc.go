// Command frozen records the data that a released version of risknet stores, so that tests can open
// it with every later version. Making this recording is called freezing the release. To freeze a
// release, run:
//
//	go build -o /tmp/risknet ./cmd/risknet        # in the tree of the release
//	go run ./testnet/frozen -program /tmp/risknet -release NAME
//
// The command starts a one-node network with the released program and exercises as many features as
// possible. It needs v0.3.0 or later, because it uses protocol 8. A second institution's node joins
// temporarily. Finally, the command queries the blacklist for each line of spellings.tsv, which
// lists identifiers in various spellings. The recording is written to testdata/NAME:
//
//	release.json       the time of the recording, the last alert and reports, and an import to undo
//	asked.ndjson       each identifier as it was typed, with the answers
//	survey.ndjson.gz   the rest of the node's readable state
//	network.tar.gz     keys, certificates, profiles and the node's configuration
//	stopped.tar.gz     the node's data directories after a clean shutdown
//	killed.tar.gz      the same directories after a SIGKILL while clients were reporting
//	backup.gz          a backup of the node
//
// Each release is frozen only once, with its own program. The command appends the checksums of the
// files to released/SHA256SUMS. The recorded keys are safe to publish, because they belong only to
// this test network.
package main
