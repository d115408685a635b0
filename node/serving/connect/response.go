package connect

import (
	"bytes"
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/wire"
)

// encodeResponse encodes a response as compact JSON. It strips the whitespace that protojson
// deliberately varies between builds.
func (h *Handler) encodeResponse(m *method, response any, b *buffers) ([]byte, error) {
	if data, ok := marshalAnswers(response, b); ok && m.encoder != nil {
		if text, ok := m.encoder.Append(b.text[:0], data); ok {
			b.text = append(text, '\n')
			return b.text, nil
		}
	}
	message, err := h.responseMessage(m, response)
	if err != nil {
		return nil, err
	}
	encoded, err := protojson.Marshal(message)
	if err != nil {
		return nil, err
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, encoded); err != nil {
		return nil, err
	}
	compact.WriteByte('\n')
	return compact.Bytes(), nil
}

// marshalAnswers returns the wire format of the response to checks or outcomes, and false for any other response.
func marshalAnswers(response any, b *buffers) ([]byte, bool) {
	switch r := response.(type) {
	case *wire.RawResponse:
		return r.Data, true
	case *apiv1.ReportOutcomesResponse:
		data, err := r.MarshalVT()
		return data, err == nil
	case *apiv1.CheckResponse:
		size := r.SizeVT()
		b.wire = slices.Grow(b.wire[:0], size)[:size]
		_, err := r.MarshalToSizedBufferVT(b.wire)
		return b.wire, err == nil
	}
	return nil, false
}

// responseMessage decodes a response that a method has returned in its binary form. The feed returns
// a part of its response so, as unknown fields.
func (h *Handler) responseMessage(m *method, response any) (proto.Message, error) {
	if message, isMessage := response.(proto.Message); isMessage && len(message.ProtoReflect().GetUnknown()) == 0 {
		return message, nil
	}
	data, err := h.config.Codec.Marshal(response)
	if err != nil {
		return nil, err
	}
	defer data.Free()
	message := m.responseType.New().Interface()
	return message, proto.Unmarshal(data.Materialize(), message)
}
