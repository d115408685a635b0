package mask

import "strings"

const (
	// maxScannedBytes is more than any text that a node stores after masking, which shortens
	// full-width digits.
	maxScannedBytes = 2048
	maxCachedTexts  = 256
)

// Cache masks the personal numbers in a check's texts. Masking allocates, so the results are cached: a
// payment system sends the same few texts, such as numeric channel codes, with every check.
type Cache map[string]string

// Text is like the function [Text], for the start of a long text.
func (c *Cache) Text(text string) string {
	if !MayContainNumber(text) {
		return text
	}
	text = text[:min(len(text), maxScannedBytes)]
	if masked, isCached := (*c)[text]; isCached {
		return masked
	}
	if *c == nil || len(*c) == maxCachedTexts {
		*c = Cache{}
	}
	text = strings.Clone(text) // it may point into the request's buffer
	masked := Text(text)
	(*c)[text] = masked
	return masked
}
