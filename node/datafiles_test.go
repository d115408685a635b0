package node

import (
	"path"
	"slices"
	"strings"

	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/controls/losses"
)

// nodeFiles lists the files of the data directory that are not own data, as patterns of path.Match.
// No backup has them, and their loss raises no alarm. Every other file must belong to a kind that is
// registered in package owndata.
var nodeFiles = []string{
	// The network restores these.
	"state", "raft", "cosigned", peersFile, reporterFile,
	// These describe this directory or this process, and would be wrong in another.
	"lock", incarnationFile, "doubt", "ahead", rejoinFile, "clock.json", "backup.json", "awaiting-counters",
	// Commands that wait for a leader. They expire long before a restore.
	"owed",
	// Temporary files, and old data that is kept for inspection.
	losses.UnpackingDir, losses.StagingDir,
	restoreDir, cleanBackupFile + "*", asidePrefix + "*", keptPrefix + "*", "unreported-*.ndjson",
}

// DeclaresFile reports whether a file belongs to the node or to a kind of own data. The name is relative to
// the data directory, with forward slashes. It is for package node_test.
func (n *Node) DeclaresFile(name string) bool {
	hasFile := func(kind *owndata.Kind) bool { return matchesFile(kind.Files, name) }
	return matchesFile(nodeFiles, name) || slices.ContainsFunc(n.features.env.OwnData.Kinds(), hasFile)
}

// matchesFile reports whether a file, or a directory above it, matches one of the patterns of [path.Match].
// The temporary file that replaces a file, with the suffix ".new", matches like the file itself.
func matchesFile(patterns []string, name string) bool {
	for name = strings.TrimSuffix(name, ".new"); name != "." && name != "/"; name = path.Dir(name) {
		for _, pattern := range patterns {
			if isMatch, _ := path.Match(pattern, name); isMatch {
				return true
			}
		}
	}
	return false
}
