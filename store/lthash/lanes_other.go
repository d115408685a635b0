//go:build !amd64

package lthash

func addElement(l *Lanes, element *[Size]byte)      { addWords(l, element) }
func subtractElement(l *Lanes, element *[Size]byte) { subtractWords(l, element) }
