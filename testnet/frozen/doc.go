// Command frozen records the data that a released version of risknet stores, so that tests can open
// it with every later version. Making this recording is called freezing the release. To freeze a
// release, run:
//
//	go build -o /tmp/risknet ./cmd/risknet        # in the tree of the release
//	go run ./testnet/frozen -program /tmp/risknet -release NAME
//
// The released program runs a one-node network and exercises as many features as possible. For a while, a
// second institution's node takes part too. The file spellings.tsv lists identifiers in various spellings.
// At the end, the released program checks each of them against the blacklist. The result is in
// testdata/NAME:
//
//	release.json       the time of the recording, the last alert, and the last acknowledged reports
//	asked.ndjson       each identifier as it was typed, with the answers
//	survey.ndjson.gz   the rest of the node's readable state
//	network.tar.gz     keys, certificates, profiles and the node's configuration
//	stopped.tar.gz     the node's data directories after a clean shutdown
//	killed.tar.gz      the same after SIGKILL, while clients were reporting
//	backup.gz          a backup of the node
//
// Each release is frozen only once, with its own program. The recorded keys are safe to publish,
// because their network exists nowhere else.
package main
