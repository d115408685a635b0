package frozensums

import (
	"io/fs"
	"os"
)

// DataDir has the stored data of each release.
const DataDir = "testnet/frozen/testdata"

// findFrozenFiles returns all files that need a checksum.
func findFrozenFiles(root string) ([]string, error) {
	releases, err := fs.Glob(os.DirFS(root), "testnet/released/v[0-9]*")
	if err != nil {
		return nil, err
	}
	return listFiles(root, append(releases, DataDir)...)
}

// listFiles replaces each directory among paths by all files below it.
func listFiles(root string, paths ...string) (files []string, err error) {
	for _, path := range paths {
		err := fs.WalkDir(os.DirFS(root), path, func(file string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				files = append(files, file)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return files, nil
}
