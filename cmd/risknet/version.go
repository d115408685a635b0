package main

import (
	_ "embed"
	"fmt"
	"io"
	"regexp"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"github.com/risknet/risknet/risk"
)

// versionFile is the content of version.txt. In a source archive, `git archive` fills in the
// commit's time, hash and tag (see .gitattributes). In a clone, the file holds only placeholders.
//
//go:embed version.txt
var versionFile string

// version returns the version of the source, the version of Go, and the newest protocol that the
// program supports.
func version() string {
	return fmt.Sprintf("%s %s, protocol %d", sourceVersion(), runtime.Version(), risk.ProtocolVersion)
}

// sourceVersion returns the module version. Go records the version when it builds from a clone or a
// downloaded module. In a build from a source archive, the version comes from version.txt.
func sourceVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	source := info.Main.Version
	if source == "" || source == "(devel)" {
		if source = archivedVersion(versionFile); source == "" {
			source = "(devel)"
		}
	}
	return source
}

// commitsAfterTag matches the suffix that `git describe` appends for an untagged commit.
var commitsAfterTag = regexp.MustCompile(`-\d+-g[0-9a-f]+$`)

// archivedVersion returns the version that Go would assign to the archived commit.
func archivedVersion(text string) string {
	commit, ok := parseGitArchiveVersion(text)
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
	return module.PseudoVersion(semver.Major(lastTag), lastTag, commit.time, commit.hash[:12])
}

// An archivedCommit is the commit from which a source archive was created.
type archivedCommit struct {
	time time.Time
	hash string
	tag  string // output of `git describe`; may be empty
}

// parseGitArchiveVersion parses version.txt: the commit time in Unix seconds, the hash and an
// optional tag description. It returns false if the file still holds placeholders.
func parseGitArchiveVersion(text string) (archivedCommit, bool) {
	var seconds int64
	var commit archivedCommit
	if n, _ := fmt.Sscan(text, &seconds, &commit.hash, &commit.tag); n < 2 || len(commit.hash) < 12 {
		return archivedCommit{}, false
	}
	commit.time = time.Unix(seconds, 0).UTC()
	return commit, true
}

type versionJSON struct {
	Version     string   `json:"version"`
	Commit      string   `json:"commit"`
	CommittedAt string   `json:"committed_at"`
	GoVersion   string   `json:"go_version"`
	Platform    string   `json:"platform"`
	Protocols   []uint32 `json:"protocols"`
}

func newVersionCommand() *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the version of this program, and the protocol versions that it supports",
		Long: `Shows the commit and the Go version that this program was built from, and the versions of the
network protocol that it supports. To see which protocol version the network uses, run
"risknet cluster protocol".

JSON: {"version","commit","committed_at","go_version","platform","protocols"}. "commit" is empty
if the build did not record it, for example after "go install".`,
		Example: "  risknet version\n  risknet version -o json", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out := describeProgram()
			return emit(cmd, out, out.print)
		},
	}
}

func describeProgram() versionJSON {
	out := versionJSON{Version: sourceVersion(), GoVersion: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH}
	if commit, ok := parseGitArchiveVersion(versionFile); ok {
		out.Commit, out.CommittedAt = commit.hash, commit.time.Format(time.RFC3339)
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, setting := range info.Settings {
			switch setting.Key {
			case "vcs.revision":
				out.Commit = setting.Value
			case "vcs.time":
				out.CommittedAt = setting.Value
			}
		}
	}
	for protocol := uint32(1); protocol <= risk.ProtocolVersion; protocol++ {
		out.Protocols = append(out.Protocols, protocol)
	}
	return out
}

func (v versionJSON) print(w io.Writer) {
	printf(w, "{version}version    %s\n", v.Version)
	if v.Commit != "" {
		printf(w, "{version}commit     %s, %s\n", v.Commit, v.CommittedAt)
	}
	printf(w, "built with %s for %s\n", v.GoVersion, v.Platform)
	printf(w, "protocols  %d to %d\n", v.Protocols[0], v.Protocols[len(v.Protocols)-1])
}
