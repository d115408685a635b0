package root

import (
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

// version returns the version of the source, the version of Go, and the newest protocol that the
// program supports.
func version() string {
	return fmt.Sprintf("%s %s, protocol %d", cli.SourceVersion(), runtime.Version(), risk.ProtocolVersion)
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
		Use:   "version",
		Short: "Show the version of this program, and the protocol versions that it supports",
		Long: `Shows the commit and the Go version that this program was built from, and the versions of the
network protocol that it supports. To see which protocol version the network uses, run
"risknet cluster protocol".

JSON: {"version","commit","committed_at","go_version","platform","protocols"}. "commit" is empty
if the build did not record it, for example after "go install".`,
		Example: "  risknet version\n  risknet version -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out := describeProgram()
			return cli.Emit(cmd, out, out.print)
		},
	}
}

func describeProgram() versionJSON {
	out := versionJSON{
		Version:   cli.SourceVersion(),
		GoVersion: runtime.Version(),
		Platform:  runtime.GOOS + "/" + runtime.GOARCH,
	}
	if commit, ok := cli.ParseGitArchiveVersion(cli.VersionFile); ok {
		out.Commit = commit.Hash
		out.CommittedAt = commit.Time.Format(time.RFC3339)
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
	cli.Printf(w, "{version}version    %s\n", v.Version)
	if v.Commit != "" {
		cli.Printf(w, "{version}commit     %s, %s\n", v.Commit, v.CommittedAt)
	}
	cli.Printf(w, "built with %s for %s\n", v.GoVersion, v.Platform)
	cli.Printf(w, "protocols  %d to %d\n", v.Protocols[0], v.Protocols[len(v.Protocols)-1])
}
