//go:build guides

package testnet

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/risknet/risknet/api/backup"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node"
)

// receiveAll returns all bytes that a method answers to an empty request.
func (c *caller) receiveAll(ctx context.Context, method string) (received []byte) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	stream, err := c.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, method)
	if err != nil {
		return nil
	}
	_, _ = stream.SendMsg(&emptypb.Empty{}), stream.CloseSend() // RecvMsg reports their errors
	for message := (&emptypb.Empty{}); stream.RecvMsg(message) == nil; {
		received = append(received, message.ProtoReflect().GetUnknown()...)
	}
	return received
}

func TestOtherInstitutionGetsNoOwnRecord(t *testing.T) {
	const comment, transaction = "own-comment-4711", "own-payment-4711"
	n := start(t, 3, 1)
	conn := n.conn("member-1", "n2")
	_, err := apiv1.NewOverridesClient(conn).PutOverride(n.ctx, &apiv1.Override{
		Kind: "phone", Advice: "deny", Comment: comment, ExpiresAtMs: time.Now().Add(time.Hour).UnixMilli(),
		Tokens: []*apiv1.AskedListing{{Epoch: 1, Token: make([]byte, 16)}},
	})
	n.must(err)
	subjects := []*apiv1.Subject{{Kind: "device", Value: "d-1"}}
	payment := &apiv1.Payment{TransactionId: transaction}
	_, err = apiv1.NewChecksClient(conn).Check(n.ctx, &apiv1.CheckRequest{Subjects: subjects, Payment: payment})
	n.must(err)
	countRecords := func(data []byte) (count int) {
		for _, text := range []string{comment, transaction} {
			count += min(1, bytes.Count(data, []byte(text)))
		}
		return count
	}
	own := n.caller("n2", identity.RoleOperator, "member-1", "profile")
	if countRecords(own.receiveAll(n.ctx, "/risknet.v1.OwnData/BackupOwnData")) != 2 {
		t.Fatal("the institution's own backup lacks a record")
	}
	for _, c := range []*caller{
		n.caller("n2", identity.RoleNode, "member-2", "n3"), n.caller("n2", identity.RoleNode, "hub", "n1"),
		n.caller("n2", identity.RoleHub, "hub", "bea"), n.caller("n2", identity.RoleAuditor, "auditor", "cem"),
	} {
		for _, row := range node.Permissions() {
			if strings.HasPrefix(row.Door, "/risknet.") && countRecords(c.receiveAll(n.ctx, row.Door)) > 0 {
				t.Errorf("%s of %s gets an own record from %s", c.role, c.institution, row.Door)
			}
		}
	}

	stream, err := apiv1.NewClusterClient(n.caller("n2", identity.RoleNode, "member-2", "n3").conn).Backup(n.ctx, &apiv1.BackupRequest{})
	n.must(err)
	file, err := os.Create(filepath.Join(t.TempDir(), "n2.backup"))
	n.must(err)
	defer file.Close()
	for part, err := stream.Recv(); err != io.EOF; part, err = stream.Recv() { //nolint:errorlint // gRPC does not wrap it
		n.must(err)
		_, err = file.Write(part.Data)
		n.must(err)
	}
	if b, err := backup.Open(file); err != nil || b.Manifest != nil {
		t.Errorf("Cluster/Backup sends more than the shared state (%v)", err)
	}
}
