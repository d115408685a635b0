package decisions

import (
	"strings"

	"github.com/risknet/risknet/risk/mask"
)

const (
	// maxScannedBytes is more than any text that fits into maxTextBytes after masking, which shortens
	// full-width digits.
	maxScannedBytes = 8 * maxTextBytes
	maxCachedTexts  = 256
)

// maskCache masks the personal numbers in a check's texts. Masking allocates, so the results are cached: a
// payment system sends the same few texts, such as numeric channel codes, with every check.
type maskCache map[string]string

func (c *maskCache) mask(text string) string {
	if !mask.MayContainNumber(text) {
		return text
	}
	text = text[:min(len(text), maxScannedBytes)]
	if masked, isCached := (*c)[text]; isCached {
		return masked
	}
	if *c == nil || len(*c) == maxCachedTexts {
		*c = maskCache{}
	}
	text = strings.Clone(text) // it may point into the request's buffer
	masked := mask.Text(text)
	(*c)[text] = masked
	return masked
}
