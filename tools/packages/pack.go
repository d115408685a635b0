package main

import (
	_ "embed"
	"os"
	"path/filepath"
	"strings"

	"github.com/goreleaser/nfpm/v2"
	_ "github.com/goreleaser/nfpm/v2/deb"
	"github.com/goreleaser/nfpm/v2/files"
	_ "github.com/goreleaser/nfpm/v2/rpm"
)

// writePackage writes a deb or rpm package.
func (r *release) writePackage(format, arch, outDir string) error {
	contents, err := r.packageContents(format, arch)
	if err != nil {
		return err
	}
	info := nfpm.WithDefaults(&nfpm.Info{
		Name: "risknet", Version: r.version, Arch: arch, Section: "net",
		Maintainer: "The risknet authors <risknet@risknet.invalid>", License: "Apache-2.0",
		Homepage: homepage,
		Description: "node that shares payment-risk information between institutions\n" +
			"It shares a blacklist and a set of rules with the other nodes in its network,\n" +
			"and advises whether a payment may proceed.",
		Overridables: nfpm.Overridables{
			Contents: contents,
			Depends:  map[string][]string{"deb": {"passwd"}, "rpm": {"/usr/sbin/useradd"}}[format],
			Scripts: nfpm.Scripts{
				PostInstall: filepath.Join(r.source, "tools/packages/files/installed.sh"),
				PreRemove:   filepath.Join(r.source, "tools/packages/files/removing.sh"),
			},
			RPM: nfpm.RPM{BuildHost: "localhost"}, // the default would leak the host name
		},
	})
	packager, err := nfpm.Get(format)
	if err != nil {
		return err
	}
	path := filepath.Join(outDir, packager.ConventionalFileName(info))
	return writeFile(path, func(target *os.File) error { return packager.Package(info, target) })
}

// packageContents writes the package's files to the working directory, so that the packager can
// read them.
func (r *release) packageContents(format, arch string) (contents files.Contents, err error) {
	for _, program := range programs {
		source := r.programPath("linux/"+arch, program)
		contents = append(contents, &files.Content{Source: source, Destination: installedProgramDir + program, FileInfo: &files.ContentFileInfo{Mode: 0o755}})
	}
	for _, f := range r.files {
		path := filepath.Join(r.workDir, format+"-"+arch, f.path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return nil, err
		}
		if err := os.WriteFile(path, f.content, 0o644); err != nil {
			return nil, err
		}
		kind := ""
		if f.isConfig {
			kind = files.TypeConfig
		}
		destination := f.path
		if format == "deb" { // Debian uses a different directory for zsh completions
			destination = strings.Replace(destination, "/zsh/site-functions/", "/zsh/vendor-completions/", 1)
		}
		contents = append(contents, &files.Content{Source: path, Destination: destination, Type: kind, FileInfo: &files.ContentFileInfo{Mode: 0o644}})
	}
	return contents, nil
}

// writeFile creates a file. If fill returns an error, it removes the file.
func writeFile(path string, fill func(*os.File) error) error {
	target, err := os.Create(path)
	if err != nil {
		return err
	}
	if err := fill(target); err != nil {
		_ = target.Close()
		_ = os.Remove(path)
		return err
	}
	return target.Close()
}
