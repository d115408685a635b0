package lists

import "github.com/risknet/risknet/check/internal/checkpoint"

// Append writes the heads, the number of chunks, and the chunks. Free places are lost until the next rebuild.
func (l *Table[T]) Append(data []byte) []byte {
	data = checkpoint.Append(checkpoint.Append(data, l.heads), []uint8{uint8(len(l.items.chunks))})
	for _, chunk := range l.items.chunks {
		data = checkpoint.Append(data, chunk)
	}
	return data
}

// Read fills an empty table from the start of data, and reports whether that was valid.
func (l *Table[T]) Read(data *[]byte) bool {
	var chunks []uint8
	if !checkpoint.Take(data, &l.heads) || !checkpoint.Take(data, &chunks) || len(chunks) != 1 {
		return false
	}
	l.items.chunks = make([][]T, chunks[0])
	for i := range l.items.chunks {
		if !checkpoint.Take(data, &l.items.chunks[i]) {
			return false
		}
	}
	for _, h := range l.heads {
		if h.length > h.capacity || h.key != 0 && !l.items.has(h.place, int(h.capacity)) || (h.key == 0) != (h.capacity == 0) {
			return false
		}
		l.used += min(1, int(h.capacity))
	}
	return l.used*5 <= len(l.heads)*4
}
