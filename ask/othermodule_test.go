//go:build examples

package ask

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

const (
	modulePath  = "github.com/risknet/risknet"
	testVersion = "v0.1.0"
	// maxProgramBytes limits the size of the stripped example binary.
	maxProgramBytes = 15e6
)

// outsideModule is a directory outside this repository, for programs that import this package.
type outsideModule struct {
	t   *testing.T
	dir string
	env []string
}

func (o *outsideModule) run(dir string, command ...string) string {
	o.t.Helper()
	c := exec.CommandContext(await.Context(o.t), command[0], command[1:]...)
	c.Dir, c.Env = dir, append(os.Environ(), o.env...)
	var stderr bytes.Buffer
	c.Stderr = &stderr
	output, err := c.Output()
	if err != nil {
		o.t.Fatalf("%s: %v\n%s%s", strings.Join(command, " "), err, output, stderr.Bytes())
	}
	return strings.TrimSpace(string(output))
}

// commitRepository copies this source tree into a new Git repository and returns the commit hash.
func (o *outsideModule) commitRepository(dir string) (commit string) {
	o.t.Helper()
	o.run(packageDir, "git", "init", "--quiet", dir)
	gitArgs := []string{"git", "--git-dir", filepath.Join(dir, ".git"), "--work-tree", filepath.Dir(packageDir), "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"}
	o.run(filepath.Dir(packageDir), append(gitArgs, "add", "--all")...)
	o.run(filepath.Dir(packageDir), append(gitArgs, "commit", "--quiet", "--message", "test")...)
	return o.run(dir, "git", "rev-parse", "HEAD")
}

// writeModuleProxy publishes this module in a directory that can be used as GOPROXY.
func (o *outsideModule) writeModuleProxy(dir, repository string) {
	o.t.Helper()
	versionDir := filepath.Join(dir, modulePath, "@v")
	err := os.MkdirAll(versionDir, 0o700)
	mod, readErr := os.ReadFile(filepath.Join(packageDir, "..", "go.mod"))
	var archive bytes.Buffer
	err = errors.Join(err, readErr, zip.CreateFromVCS(&archive, module.Version{Path: modulePath, Version: testVersion}, repository, "HEAD", ""))
	for name, text := range map[string][]byte{"list": []byte(testVersion + "\n"), testVersion + ".info": []byte(`{"Version":"` + testVersion + `"}`), testVersion + ".mod": mod, testVersion + ".zip": archive.Bytes()} {
		err = errors.Join(err, os.WriteFile(filepath.Join(versionDir, name), text, 0o600))
	}
	if err != nil {
		o.t.Fatal(err)
	}
}

// buildProgram builds the example in another module, which requires this package in the given version.
func (o *outsideModule) buildProgram(name, version string) (file string) {
	o.t.Helper()
	text, err := os.ReadFile(filepath.Join(packageDir, "example_test.go"))
	if err != nil {
		o.t.Fatal(err)
	}
	dir := filepath.Join(o.dir, name)
	text = []byte(strings.NewReplacer("package ask_test", "package main", "func Example()", "func main()").Replace(string(text)))
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "main.go"), text, 0o600)); err != nil {
		o.t.Fatal(err)
	}
	o.run(dir, "go", "mod", "init", "example.org/payments")
	o.run(dir, "go", "get", modulePath+"/ask@"+version)
	o.run(dir, "go", "build", "-ldflags", "-s -w", "-o", "payments", ".")
	return filepath.Join(dir, "payments")
}

// A program in another module fetches this package from Git or a module proxy, and queries a real
// test network.
func TestImportFromAnotherModule(t *testing.T) {
	network, err := testnet.NewLocal(await.Context(t), testnet.Options{Dir: t.TempDir(), Nodes: 2, Voters: 1, Rules: industry.Source, Now: time.Now()},
		slog.New(slog.NewTextHandler(io.Discard, nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := network.Stop(); err != nil {
			t.Error(err)
		}
	}()
	profile, err := os.ReadFile(network.Plan.Profiles["member-1"])
	profileDir := filepath.Dir(network.Plan.Profiles["member-1"]) // the profile uses relative paths
	if err := errors.Join(err, os.WriteFile(filepath.Join(profileDir, "profile.yaml"), profile, 0o600)); err != nil {
		t.Fatal(err)
	}

	o := &outsideModule{t: t, dir: t.TempDir()}
	cache, proxies := o.run(packageDir, "go", "env", "GOMODCACHE"), o.run(packageDir, "go", "env", "GOPROXY")
	repository, proxyDir := filepath.Join(o.dir, "risknet.git"), filepath.Join(o.dir, "goproxy")
	commit := o.commitRepository(repository)
	o.writeModuleProxy(proxyDir, repository)
	// Dependencies come from the local module cache if possible. Go verified them when it
	// downloaded them.
	flags := os.Getenv("GOFLAGS") + " -trimpath -modcacherw"
	commonEnv := []string{"GOMODCACHE=" + filepath.Join(o.dir, "modules"), "GOFLAGS=" + flags, "GOWORK=off", "GOSUMDB=off"}
	otherProxies := "file://" + cache + "/cache/download," + proxies
	for name, c := range map[string]struct {
		version string
		env     []string
	}{
		"git": {commit, []string{"GOPROXY=" + otherProxies, "GOPRIVATE=" + modulePath,
			"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + repository + ".insteadOf", "GIT_CONFIG_VALUE_0=https://" + modulePath}},
		"proxy": {testVersion, []string{"GOPROXY=file://" + proxyDir + "," + otherProxies}},
	} {
		t.Run(name, func(t *testing.T) {
			o := &outsideModule{t: t, dir: o.dir, env: append(c.env, commonEnv...)}
			program := o.buildProgram(name, c.version)
			if output := o.run(profileDir, program); output != "T-1: authorized" {
				t.Errorf("got output %q, want T-1: authorized", output)
			}
			buildInfo, err := buildinfo.ReadFile(program)
			info, statErr := os.Stat(program)
			if err := errors.Join(err, statErr); err != nil {
				t.Fatal(err)
			}
			if modules := len(buildInfo.Deps) - 1; modules > maxModules || info.Size() > maxProgramBytes {
				t.Errorf("got %d dependencies and %d bytes, which exceeds maxModules or maxProgramBytes", modules, info.Size())
			}
			t.Logf("%d other modules, %d bytes", len(buildInfo.Deps)-1, info.Size())
		})
	}
}
