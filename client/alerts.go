package client

import (
	"context"

	"google.golang.org/grpc"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// WatchAlerts passes the node's alerts to handle, in order, starting after the given cursor. If follow is set, it
// then waits for new alerts until ctx is done. After a disconnect it resumes at the next alert, so no alert is
// delivered twice. It never fails over, because each node has its own alerts.
func (c *Client) WatchAlerts(ctx context.Context, after uint64, follow bool, handle func(*apiv1.Alert) error) error {
	alerts := cursorReader[apiv1.Alert]{cursor: (*apiv1.Alert).GetCursor, open: func(ctx context.Context, conn grpc.ClientConnInterface, after uint64) (grpc.ServerStreamingClient[apiv1.Alert], error) {
		return apiv1.NewAlertsClient(conn).WatchAlerts(ctx, &apiv1.WatchAlertsRequest{After: after, Follow: follow})
	}}
	return alerts.read(ctx, c, after, follow, handle)
}
