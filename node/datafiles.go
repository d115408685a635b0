package node

import (
	"github.com/risknet/risknet/node/internal/losses"
	"github.com/risknet/risknet/node/internal/owndata"
)

// nodeFiles lists the files of the data directory that are not own data, as patterns of path.Match.
// No backup has them, and their loss raises no alarm. Every other file must belong to a kind that is
// registered in package owndata.
var nodeFiles = []string{
	// The network restores these.
	"state", "raft", "cosigned", peersFile, reporterFile,
	// These describe this directory or this process, and would be wrong in another.
	"lock", incarnationFile, "doubt", "ahead", rejoinFile, "clock.json", "backup.json",
	// Commands that wait for a leader. They expire long before a restore.
	"owed",
	// Temporary files, and old data that is kept for inspection.
	losses.UnpackingDir, losses.StagingDir,
	restoreDir, cleanBackupFile + "*", asidePrefix + "*", keptPrefix + "*", "unreported-*.ndjson",
}

// isDeclared reports whether a file in the data directory belongs to the node or to a kind of own data.
func (f *features) isDeclared(name string) bool {
	return owndata.Matches(nodeFiles, name) || f.env.OwnData.Declares(name)
}
