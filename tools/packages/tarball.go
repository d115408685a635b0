package main

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// writeTarball writes an archive for systems without deb or rpm. It contains one directory that
// mirrors /usr, and the program can run from there.
func (r *release) writeTarball(arch, outDir string) error {
	name := "risknet-" + r.version + "-linux-" + arch
	entries, err := r.programEntries(arch, name+"/bin/")
	if err != nil {
		return err
	}
	for _, f := range r.files {
		entries = append(entries, entry{name + strings.TrimPrefix(f.path, "/usr"), 0o644, 0, f.content})
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.name, b.name) })
	return writeFile(filepath.Join(outDir, name+".tar.gz"), func(file *os.File) error {
		gzipWriter := gzip.NewWriter(file)
		if err := writeTar(gzipWriter, entries); err != nil {
			return err
		}
		return gzipWriter.Close()
	})
}

// entry is a file in an archive, or a directory if its name ends with a slash.
type entry struct {
	name    string
	mode    int64
	owner   int
	content []byte
}

// readEntries returns all files under a directory. It sets their owner to root, so that the archive
// does not reveal the user who built it.
func readEntries(dir string) (entries []entry, err error) {
	files := os.DirFS(dir)
	err = fs.WalkDir(files, ".", func(name string, file fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return err
		}
		if file.IsDir() {
			entries = append(entries, entry{name + "/", 0o755, 0, nil})
			return nil
		}
		content, err := fs.ReadFile(files, name)
		entries = append(entries, entry{name, 0o644, 0, content})
		return err
	})
	return entries, err
}

func writeTar(out io.Writer, entries []entry) error {
	w := tar.NewWriter(out)
	for _, e := range entries {
		header := &tar.Header{Name: e.name, Mode: e.mode, Uid: e.owner, Gid: e.owner, Size: int64(len(e.content)), ModTime: buildTime()}
		if err := w.WriteHeader(header); err != nil {
			return err
		}
		if _, err := w.Write(e.content); err != nil {
			return err
		}
	}
	return w.Close()
}

// buildTime returns the time in SOURCE_DATE_EPOCH, or the current time if that is not set.
func buildTime() time.Time {
	if seconds, err := strconv.ParseInt(os.Getenv("SOURCE_DATE_EPOCH"), 10, 64); err == nil {
		return time.Unix(seconds, 0).UTC()
	}
	return time.Now().UTC().Truncate(time.Second)
}
