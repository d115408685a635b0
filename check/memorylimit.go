package check

import "github.com/risknet/risknet/risk"

// limitedSource is a Source whose Tokens method stops when ensureMemory fails. This keeps the
// checker from building a token filter that would not fit in memory.
type limitedSource struct {
	Source
	ensureMemory func(keys int) error // see [Config.Room]
}

// keysPerMemoryCheck is the number of keys between calls to ensureMemory. A filter needs less than
// 2 MB for that many keys.
const keysPerMemoryCheck = 1 << 16

func (c *Checker) limitMemory(source Source) Source {
	// Room is a function that returns an error if there is not enough memory.
	if c.config.Room == nil {
		return source
	}
	return limitedSource{source, c.config.Room}
}

func (s limitedSource) Tokens(version uint64, yield func(risk.Kind, risk.Token, ListingChecksum) error) error {
	keyCount := 0
	return s.Source.Tokens(version, func(kind risk.Kind, token risk.Token, sum ListingChecksum) error {
		if keyCount++; keyCount%keysPerMemoryCheck == 0 {
			if err := s.ensureMemory(keyCount); err != nil {
				return err
			}
		}
		return yield(kind, token, sum)
	})
}
