// Command packages builds the installable packages: a deb, an rpm, a container image and a tarball
// for each architecture. All contain the same program. All except the image also contain the same
// supporting files. The command works in a git clone or an unpacked source archive.
//
//	go -C tools run ./packages [-out DIR] [-arch amd64,arm64]
//
// If SOURCE_DATE_EPOCH is set, as for reproducible builds, it is used as the timestamp of all files.
//
//	go -C tools run ./packages -tag v1.2.0
//
// This builds a release from the checked-out tag: the packages for all architectures, the libraries, their
// checksums, and the release notes. With the same tag and the same version of Go, the files are the
// same on every machine.
//
// release.go lists the installed files, the directory files has the systemd units and the scripts, and image.go
// builds the image. After a change, update docs/deploy/install.md, and run .ci/installing, which also verifies
// that the unit's exposure score is at most 2.0 in "systemd-analyze security".
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	tag := flag.String("tag", "", "build the release for this `tag`, which must be checked out")
	out := flag.String("out", "", "`directory` for the packages; a relative path starts at the repository root (default: dist, or dist/TAG with -tag)")
	arch := flag.String("arch", "", "comma-separated Linux `architectures`, as in GOARCH (default: this machine's architecture, or amd64,arm64 with -tag)")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "packages: unexpected argument %q; use -tag to specify a tag\n", flag.Arg(0))
		os.Exit(2)
	}
	if *out == "" {
		*out = filepath.Join("dist", *tag)
	}
	if *arch == "" {
		*arch = runtime.GOARCH
		if *tag != "" {
			*arch = "amd64,arm64"
		}
	}
	if err := run(ctx, *tag, *out, strings.Split(*arch, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "packages:", err)
		os.Exit(1)
	}
}

// run writes the packages into the directory out. For a tag, it also writes checksums and release
// notes, and the directory appears only when all files are complete.
func run(ctx context.Context, tag, out string, archs []string) error {
	source, err := sourceDir()
	if err != nil {
		return err
	}
	if !filepath.IsAbs(out) {
		out = filepath.Join(source, out)
	}
	if gitInfo, err := os.Lstat(filepath.Join(source, ".git")); err == nil && !gitInfo.IsDir() {
		return fmt.Errorf("%s is a git worktree, where Go cannot stamp a version into the program; %s", source, versionHint)
	}
	r := &release{source: source, tag: tag}
	if tag != "" {
		if r.changes, err = checkTag(source, tag, out); err != nil {
			return err
		}
		if err := checkLibraryVersions(source, tag); err != nil {
			return err
		}
	}
	if r.workDir, err = os.MkdirTemp("", "risknet-packages-"); err != nil {
		return err
	}
	defer os.RemoveAll(r.workDir)
	if tag != "" {
		err = writeDirectory(out, func(dir string) error { return runTasks(ctx, r.tasks(archs, dir)) })
	} else if err = os.MkdirAll(out, 0o755); err == nil {
		err = runTasks(ctx, r.tasks(archs, out))
	}
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	if err == nil {
		fmt.Println("The files are in", out)
	}
	return err
}

// task is one step of the build.
type task struct {
	name string
	do   func() error
}

// tasks returns the steps of the build, grouped into stages. All programs are compiled before any
// package is written. Otherwise the go command would see a package as an untracked file, and stamp
// later binaries as modified.
func (r *release) tasks(archs []string, outDir string) (stages [][]task) {
	hostPlatform := runtime.GOOS + "/" + runtime.GOARCH
	platforms := []string{hostPlatform}
	for _, arch := range archs {
		if platform := "linux/" + arch; platform != hostPlatform {
			platforms = append(platforms, platform)
		}
	}
	var builds, packages []task
	for _, platform := range platforms {
		builds = append(builds, task{"programs for " + platform, func() error { return r.build(platform) }})
	}
	for _, arch := range archs {
		for _, format := range []string{"deb", "rpm"} {
			packages = append(packages, task{format + " for " + arch, func() error { return r.writePackage(format, arch, outDir) }})
		}
		packages = append(packages,
			task{"image for " + arch, func() error { return r.writeImage(arch, outDir) }},
			task{"tarball for " + arch, func() error { return r.writeTarball(arch, outDir) }})
	}
	if r.tag != "" {
		packages = append(packages,
			task{"jars", func() error { return r.writeJars(outDir) }},
			task{"wheel", func() error { return r.writeWheel(outDir) }})
	}
	stages = [][]task{builds, {{"manual, completion and licences", r.collectSupportFiles}}, packages}
	if r.tag != "" {
		stages = append(stages, []task{{"checksums", func() error { return writeSums(outDir) }}}, []task{{"release notes", func() error { return r.writeNotes(outDir) }}})
	}
	return stages
}

// runTasks runs the stages in order. It runs two tasks at a time, because linking and packing each
// use only one core.
func runTasks(ctx context.Context, stages [][]task) error {
	began, started, total := time.Now(), atomic.Int32{}, len(slices.Concat(stages...))
	for _, tasks := range stages {
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(2)
		for _, task := range tasks {
			group.Go(func() error {
				if ctx.Err() != nil { // another task failed, or the user interrupted
					return ctx.Err()
				}
				fmt.Printf("%4.0fs  %2d of %d  %s\n", time.Since(began).Seconds(), started.Add(1), total, task.name)
				if err := task.do(); err != nil {
					return fmt.Errorf("%s: %w", task.name, err)
				}
				return nil
			})
		}
		if err := group.Wait(); err != nil {
			return err
		}
	}
	fmt.Printf("%4.0fs  done\n", time.Since(began).Seconds())
	return nil
}

// sourceDir returns the root of the repository, which is the parent of the tools module.
func sourceDir() (string, error) {
	mod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("go env: %w", err)
	}
	tools := filepath.Dir(strings.TrimSpace(string(mod)))
	if filepath.Base(tools) != "tools" {
		return "", fmt.Errorf("not in the tools module; from the repository root, run: go -C tools run ./packages")
	}
	return filepath.Dir(tools), nil
}
