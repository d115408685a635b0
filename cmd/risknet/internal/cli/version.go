package cli

import (
	_ "embed"
	"fmt"
	"regexp"
	"runtime/debug"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// VersionFile is the content of version.txt. In a source archive, `git archive` fills in the
// commit's time, hash and tag (see .gitattributes). In a clone, the file holds only placeholders.
//
//go:embed version.txt
var VersionFile string

// SourceVersion returns the module version. Go records the version when it builds from a clone or a
// downloaded module. In a build from a source archive, the version comes from version.txt.
func SourceVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	source := info.Main.Version
	if source == "" || source == "(devel)" {
		source = archivedVersion(VersionFile)
		if source == "" {
			source = "(devel)"
		}
	}
	return source
}

// commitsAfterTag matches the suffix that `git describe` appends for an untagged commit.
var commitsAfterTag = regexp.MustCompile(`-\d+-g[0-9a-f]+$`)

// archivedVersion returns the version that Go would assign to the archived commit.
func archivedVersion(text string) string {
	commit, ok := ParseGitArchiveVersion(text)
	if !ok {
		return ""
	}
	lastTag := commitsAfterTag.ReplaceAllString(commit.tag, "")
	if !semver.IsValid(lastTag) {
		lastTag = ""
	}
	if lastTag != "" && lastTag == commit.tag {
		return commit.tag
	}
	return module.PseudoVersion(semver.Major(lastTag), lastTag, commit.Time, commit.Hash[:12])
}

// An archivedCommit is the commit from which a source archive was created.
type archivedCommit struct {
	Time time.Time
	Hash string
	tag  string // output of `git describe`; may be empty
}

// ParseGitArchiveVersion parses version.txt: the commit time in Unix seconds, the hash and an
// optional tag description. It returns false if the file still holds placeholders.
func ParseGitArchiveVersion(text string) (archivedCommit, bool) {
	var seconds int64
	var commit archivedCommit
	if n, _ := fmt.Sscan(text, &seconds, &commit.Hash, &commit.tag); n < 2 || len(commit.Hash) < 12 {
		return archivedCommit{}, false
	}
	commit.Time = time.Unix(seconds, 0).UTC()
	return commit, true
}
