package textform

import "golang.org/x/text/encoding"

// This file keeps the names of earlier releases working.

// Deprecated: Use [Detect].
func Of(head []byte) (name string, decoder encoding.Encoding) { return Detect(head) }
