package risk

// The bodies of a command's items are always encoded in the same way,
// separately from the header:
//
//	u16 bodies { u32 body }
//
// Each body is encoded by [Body.AppendTo]. An erased body has no bytes.

// EncodeBodies encodes the bodies of one leaf.
func EncodeBodies(bodies []Body) []byte { return appendBodies(nil, bodies) }

// DecodeBodies decodes bodies that [EncodeBodies] has encoded, and refuses all other data. The
// caller must verify their commitments.
func DecodeBodies(data []byte) ([]Body, error) {
	if len(data) > MaxEntryBytes {
		return nil, refuse(Malformed, "bodies", "have %d bytes; at most %d are allowed", len(data), MaxEntryBytes)
	}
	r := readerOf("bodies", data)
	bodies := readBodies(r)
	return bodies, r.done()
}

func appendBodies(dst []byte, bodies []Body) []byte {
	dst = putU16(dst, uint16(len(bodies)))
	for i := range bodies {
		if bodies[i].Erased() {
			dst = putU32(dst, 0)
			continue
		}
		dst = putU32(dst, uint32(16+len(bodies[i].Data)))
		dst = bodies[i].AppendTo(dst)
	}
	return dst
}

func readBodies(r *reader) []Body {
	bodies := make([]Body, r.count(MaxItems, 4))
	for i := range bodies {
		raw := r.bytesWithU32Length(MaxRuleSetBytes + 16)
		if len(raw) == 0 {
			continue
		}
		body, err := ReadBody(raw)
		if err != nil {
			r.fail("has a body too short to hold its salt")
		}
		bodies[i] = body
	}
	return bodies
}
