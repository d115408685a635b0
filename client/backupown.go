package client

import (
	"context"
	"errors"
	"io"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// BackupOwnData calls receive with each part of the own data of the profile's node. If the node runs v0.3.0
// or before, it returns [errors.ErrUnsupported].
func (c *Client) BackupOwnData(
	ctx context.Context, req *apiv1.BackupOwnDataRequest, receive func(*apiv1.OwnDataPart) error,
) error {
	conn, err := c.Conn(c.Endpoint())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := apiv1.NewOwnDataClient(conn).BackupOwnData(ctx, req)
	for err == nil {
		var part *apiv1.OwnDataPart
		if part, err = stream.Recv(); err != nil {
			break
		}
		if err := receive(part); err != nil {
			return err
		}
	}
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case status.Code(err) == codes.Unimplemented:
		return errors.ErrUnsupported
	}
	return wrapCallError(c.Endpoint(), err)
}
