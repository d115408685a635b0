package listname

import "github.com/risknet/risknet/internal/problem"

// UnrestorableError refuses the undo of an import, because the import that it replaced cannot return.
func UnrestorableError(id, replaced string) error {
	return problem.WrongState.Errorf("import: %s cannot be undone, because the import that it replaced (%s) has expired, is no longer stored, or uses a closed token key; import the correct file with --sync, or clear the list by importing an empty file with --sync --yes", id, replaced)
}
