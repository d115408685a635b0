package ledgertext

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// KeyNames names each signing key after its public key file next to the profile: li.pub and
// li.key.pub both give "li". Files that contain no key are skipped.
func KeyNames(profilePath string) map[risk.ID]string {
	names := map[risk.ID]string{}
	if profilePath == "" {
		return names
	}
	dir := filepath.Dir(profilePath)
	files, _ := fs.Glob(os.DirFS(dir), "*.pub") // the pattern is well formed
	for _, file := range files {
		if key, err := client.PublicKeyFromPEMFile(filepath.Join(dir, file)); err == nil {
			names[key.ID()] = strings.TrimSuffix(strings.TrimSuffix(file, ".pub"), ".key")
		}
	}
	return names
}
