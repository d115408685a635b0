package listfile

import "strings"

// cellCache remembers a result for the first distinct cells of a column. Its zero value is empty.
type cellCache[V any] map[string]V

const maxCachedCells = 1000

func (c *cellCache[V]) get(cell string, compute func(string) V) V {
	value, isKnown := (*c)[cell]
	if isKnown {
		return value
	}
	if *c == nil {
		*c = cellCache[V]{}
	}
	if value = compute(cell); len(*c) < maxCachedCells {
		(*c)[strings.Clone(cell)] = value
	}
	return value
}
