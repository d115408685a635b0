package main

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// checksumFile is the name of the checksum list, which is in the format of sha256sum.
const checksumFile = "SHA256SUMS"

func writeSums(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var text strings.Builder
	for _, file := range files {
		content, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&text, "%x  %s\n", sha256.Sum256(content), file.Name())
	}
	return os.WriteFile(filepath.Join(dir, checksumFile), []byte(text.String()), 0o644)
}

// fileKinds lists the file extensions in a release, with their target systems.
var fileKinds = []struct{ extension, system string }{
	{".deb", "Debian, Ubuntu and derivatives"},
	{".rpm", "Fedora, RHEL, openEuler and derivatives"},
	{".oci.tar", "containers"},
	{".tar.gz", "other Linux systems"},
	{".jar", "Java and Spring Boot"},
	{".whl", "Python"},
}

// writeNotes writes the release notes. They are not covered by a checksum, because the maintainer
// may edit them.
func (r *release) writeNotes(dir string) error {
	var text strings.Builder
	fmt.Fprintf(&text, "%s\n\n## Files\n\n| system | files (amd64 and arm64) |\n|---|---|\n", r.absoluteLinks(r.changes))
	for _, kind := range fileKinds {
		files, err := filepath.Glob(filepath.Join(dir, "*"+kind.extension))
		if err != nil {
			return err
		}
		for i := range files {
			files[i] = "`" + filepath.Base(files[i]) + "`"
		}
		fmt.Fprintf(&text, "| %s | %s |\n", kind.system, strings.Join(files, "<br>"))
	}
	fmt.Fprintf(&text, r.absoluteLinks(installNotes), checksumFile, homepage, r.tag, r.goVersion)
	return os.WriteFile(filepath.Join(dir, "release-notes.md"), []byte(text.String()), 0o644)
}

const installNotes = `
[Install a node](docs/deploy/install.md), or [upgrade a network](docs/operate/upgrade.md) node by node.

` + "`sha256sum --check --ignore-missing %[1]s`" + ` verifies the files you downloaded. To reproduce them from source, run these commands and compare the published checksums with ` + "`dist/%[3]s/%[1]s`" + `:

    git clone --branch %[3]s %[2]s
    GOTOOLCHAIN=%[4]s go -C risknet/tools run ./packages -tag %[3]s
`

var linkPattern = regexp.MustCompile(`\]\(([^)\s]+)\)`)

// absoluteLinks turns relative links into absolute links to the tagged files, because the notes are
// read outside the repository.
func (r *release) absoluteLinks(text string) string {
	return linkPattern.ReplaceAllStringFunc(text, func(link string) string {
		target := linkPattern.FindStringSubmatch(link)[1]
		if strings.Contains(target, "://") {
			return link
		}
		return "](" + homepage + "/blob/" + r.tag + "/" + target + ")"
	})
}
