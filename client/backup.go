package client

import (
	"context"
	"errors"
	"io"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Backup writes an archive of the state and ledger from the profile's own node, and returns the number of bytes
// written. If it returns an error, the archive is incomplete.
func (c *Client) Backup(ctx context.Context, to io.Writer) (int64, error) {
	conn, err := c.Conn(c.Endpoint())
	if err != nil {
		return 0, err
	}
	stream, err := apiv1.NewClusterClient(conn).Backup(ctx, &apiv1.BackupRequest{})
	if err != nil {
		return 0, wrapCallError(c.Endpoint(), err)
	}
	total := int64(0)
	for {
		part, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return total, nil
		}
		if err != nil {
			return total, wrapCallError(c.Endpoint(), err)
		}
		n, err := to.Write(part.Data)
		total += int64(n)
		if err != nil {
			return total, err
		}
	}
}

// ConfirmBackup notifies the profile's own node that the last backup was read back successfully. size and root
// describe the ledger in that backup. The node then publishes the backup time as a metric.
func (c *Client) ConfirmBackup(ctx context.Context, size uint64, root []byte) error {
	conn, err := c.Conn(c.Endpoint())
	if err != nil {
		return err
	}
	_, err = apiv1.NewClusterClient(conn).ConfirmBackup(ctx, &apiv1.ConfirmBackupRequest{Size: size, Root: root})
	if err != nil {
		return wrapCallError(c.Endpoint(), err)
	}
	return nil
}

// BackupOwnData calls receive with each part of the own data of the profile's node.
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
	if errors.Is(err, io.EOF) {
		return nil
	}
	return wrapCallError(c.Endpoint(), err)
}
