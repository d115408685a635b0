package main

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// release holds the data shared by the packages of all architectures.
type release struct {
	source    string // the root of the repository
	tag       string // empty unless this is a tagged release
	changes   string // the section of CHANGELOG.md for the tag
	workDir   string // temporary directory
	version   string // v1.2.3, or a pseudo-version
	goVersion string
	files     []file // all installed files except the programs
}

// file is one file of a package.
type file struct {
	path     string // where it is installed
	content  []byte
	isConfig bool // the package manager asks before overwriting local edits
}

const (
	installedProgramDir = "/usr/bin/"
	homepage            = "https://github.com/risknet/risknet"
)

// programs has the names of the installed programs, which are also their folders in cmd.
var programs = []string{"risknet", "risknet-export"}

// versionHint is appended to errors about a missing version stamp.
const versionHint = "build in a clone with git installed, or in the unpacked output of git archive"

const readmeText = "The manual is in /usr/share/risknet/docs. Begin with README.md, which is its index,\nor with deploy/install.md. For the command reference, run: man risknet\n"

//go:embed files/risknet@.service
var systemdUnit string

//go:embed files/risknet-desk.service
var deskUnit string

//go:embed files/risknet-export.service
var exportUnit string

//go:embed files/risknet-report.service
var reportUnit string

//go:embed files/risknet-report.timer
var reportTimer string

// collectSupportFiles runs the built program to obtain its version, example configuration, shell
// completions and manual pages.
func (r *release) collectSupportFiles() error {
	programPath := r.programPath(runtime.GOOS+"/"+runtime.GOARCH, "risknet")
	output, err := runProgram(programPath, "version", "-o", "json")
	if err != nil {
		return err
	}
	var versionInfo struct {
		Version   string
		GoVersion string `json:"go_version"`
	}
	if err := json.Unmarshal(output, &versionInfo); err != nil {
		return err
	}
	r.version, r.goVersion = versionInfo.Version, versionInfo.GoVersion
	switch {
	case !strings.HasPrefix(r.version, "v"):
		return fmt.Errorf("the built program has no version stamp (it reports %s); %s", r.version, versionHint)
	case r.tag != "" && r.version != r.tag:
		return fmt.Errorf("the build is stamped with version %s instead of %s; if the commit has two tags, release the newest", r.version, r.tag)
	}
	example, err := runProgram(programPath, "node", "config", "--example")
	if err != nil {
		return err
	}
	licences, err := r.licences()
	if err != nil {
		return err
	}
	r.files = []file{
		{path: "/etc/risknet/node.yaml.example", content: example, isConfig: true},
		{path: "/usr/lib/systemd/system/risknet@.service", content: []byte(systemdUnit)},
		{path: "/usr/lib/systemd/system/risknet.service", content: []byte(unitWithEtcConfig(systemdUnit))},
		{path: "/usr/lib/systemd/system/risknet-desk.service", content: []byte(deskUnit)},
		{path: "/usr/lib/systemd/system/risknet-export.service", content: []byte(exportUnit)},
		{path: "/usr/lib/systemd/system/risknet-report.service", content: []byte(reportUnit)},
		{path: "/usr/lib/systemd/system/risknet-report.timer", content: []byte(reportTimer)},
		{path: "/usr/share/doc/risknet/README", content: []byte(readmeText)},
		{path: "/usr/share/doc/risknet/copyright", content: licences},
	}
	if err := r.addUsrShareFiles(); err != nil {
		return err
	}
	if err := r.addCompletions(programPath); err != nil {
		return err
	}
	return r.addManPages(programPath)
}

func (r *release) addUsrShareFiles() error {
	files, err := collectManual(os.DirFS(r.source))
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		r.files = append(r.files, file{path: "/usr/share/risknet/" + name, content: files[name]})
	}
	return nil
}

// unitWithEtcConfig returns the systemd unit for a node whose configuration is in /etc.
func unitWithEtcConfig(unit string) string {
	return strings.NewReplacer("/var/lib/risknet/%i/node.yaml", "/etc/risknet/node.yaml", "risknet node %i", "risknet node").Replace(unit)
}

func (r *release) addCompletions(programPath string) error {
	for shell, path := range map[string]string{
		"bash": "/usr/share/bash-completion/completions/risknet",
		"fish": "/usr/share/fish/vendor_completions.d/risknet.fish",
		"zsh":  "/usr/share/zsh/site-functions/_risknet",
	} {
		script, err := runProgram(programPath, "completion", shell)
		if err != nil {
			return err
		}
		r.files = append(r.files, file{path: path, content: script})
	}
	return nil
}

func (r *release) addManPages(programPath string) error {
	dir := filepath.Join(r.workDir, "man")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	if _, err := runProgram(programPath, "man", dir); err != nil {
		return err
	}
	pages, err := filepath.Glob(filepath.Join(dir, "*.1"))
	if err != nil {
		return err
	}
	for _, path := range pages {
		page, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		var archive bytes.Buffer
		gzipWriter := gzip.NewWriter(&archive)
		_, _ = gzipWriter.Write(page) // writing to a buffer cannot fail
		_ = gzipWriter.Close()
		r.files = append(r.files, file{path: "/usr/share/man/man1/" + filepath.Base(path) + ".gz", content: archive.Bytes()})
	}
	return nil
}

// programPath returns the path of a program that was built for a platform, such as linux/arm64.
func (r *release) programPath(platform, program string) string {
	return filepath.Join(r.workDir, platform, program)
}

// programEntries returns the programs for Linux as entries of an archive, with dir before their names.
func (r *release) programEntries(arch, dir string) (entries []entry, err error) {
	for _, program := range programs {
		binary, err := os.ReadFile(r.programPath("linux/"+arch, program))
		if err != nil {
			return nil, err
		}
		entries = append(entries, entry{dir + program, 0o755, 0, binary})
	}
	return entries, nil
}

// build compiles static binaries for a platform. It targets the baseline CPU of the architecture,
// whatever the local Go settings are.
func (r *release) build(platform string) error {
	goos, arch, _ := strings.Cut(platform, "/")
	cmd := r.command("go", "build", "-trimpath", "-buildvcs=auto", "-ldflags=-s -w", "-o", r.programPath(platform, "")+"/", "./cmd/...")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+goos, "GOARCH="+arch, "GOAMD64=v1", "GOARM64=v8.0")
	return cmd.Run()
}

// command returns a command that runs in the root of the repository and prints its errors.
func (r *release) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stderr = r.source, os.Stderr
	return cmd
}

// runProgram runs the built program and returns its output. It uses a clean environment, so that
// the caller's configuration and language do not affect the output.
func runProgram(programPath string, args ...string) ([]byte, error) {
	cmd := exec.Command(programPath, args...)
	cmd.Env = []string{"SOURCE_DATE_EPOCH=" + os.Getenv("SOURCE_DATE_EPOCH")}
	output, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("risknet %s: %w", strings.Join(args, " "), err)
	}
	return output, nil
}
