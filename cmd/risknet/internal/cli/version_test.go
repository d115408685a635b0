package cli

import "testing"

func TestParseGitArchiveVersion(t *testing.T) {
	commit, ok := ParseGitArchiveVersion("1797932232 1b9d0421a2b3c4d5e6f708192a3b4c5d6e7f8091 v1.2.0\n")
	if !ok || commit.Hash != "1b9d0421a2b3c4d5e6f708192a3b4c5d6e7f8091" || commit.Time.Unix() != 1797932232 {
		t.Errorf("%+v, %v", commit, ok)
	}
}

func TestArchivedVersion(t *testing.T) {
	const commit = "1797932232 1b9d0421a2b3c4d5e6f708192a3b4c5d6e7f8091"
	for name, test := range map[string]struct{ text, want string }{
		"in a clone":                   {"$Format:%ct %H %(describe:tags,match=v*)$\n", ""},
		"without a tag":                {commit + " \n", "v0.0.0-20261222093712-1b9d0421a2b3"},
		"tagged":                       {commit + " v1.2.0\n", "v1.2.0"},
		"after a tag":                  {commit + " v1.2.0-14-g1b9d042\n", "v1.2.1-0.20261222093712-1b9d0421a2b3"},
		"after a release candidate":    {commit + " v1.3.0-rc.1-2-g1b9d042\n", "v1.3.0-rc.1.0.20261222093712-1b9d0421a2b3"},
		"from an older version of git": {commit + " %(describe:tags,match=v*)\n", "v0.0.0-20261222093712-1b9d0421a2b3"},
		"with a non-version tag":       {commit + " vendor-7\n", "v0.0.0-20261222093712-1b9d0421a2b3"},
	} {
		if got := archivedVersion(test.text); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
