package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// checkLibraryVersions makes sure that a library built from the tag's source has the tag's version.
func checkLibraryVersions(source, tag string) error {
	version := strings.TrimPrefix(tag, "v")
	for _, file := range []struct{ name, line string }{
		{"sdk/java/pom.xml", "\n  <version>%s</version>"},
		{"sdk/python/pyproject.toml", "\nversion = %q"},
	} {
		text, err := os.ReadFile(filepath.Join(source, file.name))
		if err != nil {
			return err
		}
		if !strings.Contains(string(text), fmt.Sprintf(file.line, version)) {
			return fmt.Errorf("%s has another version than %s; run .ci/set-version %s, then commit and tag again", file.name, version, tag)
		}
	}
	return nil
}

// exportLibrary returns a copy of a library's committed files, without those of earlier builds.
func (r *release) exportLibrary(language string) (dir string, err error) {
	dir = filepath.Join(r.workDir, language)
	if err := runIn(r.source, "git", "archive", "--prefix", language+"/", "--output", dir+".tar", "HEAD:sdk/"+language); err != nil {
		return "", err
	}
	return dir, runIn(r.workDir, "tar", "--extract", "--file", dir+".tar")
}

// writeJars writes the files that a Maven repository needs.
func (r *release) writeJars(outDir string) error {
	dir, err := r.exportLibrary("java")
	if err != nil {
		return err
	}
	if err := runIn(dir, "mvn", "--batch-mode", "--quiet", "package"); err != nil {
		return err
	}
	version := strings.TrimPrefix(r.tag, "v")
	files := map[string]string{"risknet-parent-" + version + ".pom": "pom.xml"}
	for _, module := range []string{"client", "spring-boot-starter"} {
		name := "risknet-" + module + "-" + version
		files[name+".pom"] = module + "/pom.xml"
		for _, jar := range []string{name + ".jar", name + "-sources.jar"} {
			files[jar] = module + "/target/" + jar
		}
	}
	for name, built := range files {
		if err := runIn(dir, "cp", built, filepath.Join(outDir, name)); err != nil {
			return err
		}
	}
	return nil
}

func (r *release) writeWheel(outDir string) error {
	dir, err := r.exportLibrary("python")
	if err != nil {
		return err
	}
	return runIn(dir, "python3", "-m", "pip", "wheel", "--quiet", "--wheel-dir", outDir, ".")
}

func runIn(dir, program string, args ...string) error {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", program, err, output)
	}
	return nil
}
