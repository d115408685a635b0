package listfile

import (
	"path/filepath"
	"regexp"
)

// nameSeparators stand for spaces in a file's name.
var nameSeparators = regexp.MustCompile(`[-_.+\s]+`)

// IsNamedAsWhiteList reports whether the name of the reader's file says that its rows must not be blacklisted,
// as merchant_whitelist_2026.csv does. It is for this module's use.
func (r *RowReader) IsNamedAsWhiteList(path string) bool {
	name := nameSeparators.ReplaceAllString(normaliseRemark(filepath.Base(path)), " ")
	return hasWhiteListWords(name) && !r.explainsCaption(name)
}
