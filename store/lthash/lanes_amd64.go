package lthash

// addElement adds an element to l, eight lanes at a time.
//
//go:noescape
func addElement(l *Lanes, element *[Size]byte)

// subtractElement subtracts an element from l, eight lanes at a time.
//
//go:noescape
func subtractElement(l *Lanes, element *[Size]byte)
