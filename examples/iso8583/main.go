// Command iso8583 authorizes card payments. It reads ISO 8583 requests (message type 0100), checks
// each payment with risknet, and responds with message type 0110.
//
//	go run . PROFILE LISTEN
//
// PROFILE is your institution's profile file, the same file that the risknet command uses. LISTEN
// is an address such as 127.0.0.1:8583. Messages are in ASCII, with a two-byte length prefix. If
// your card scheme uses a different format, replace readLength, writeLength and the spec variable
// in spec.go.
// README.md maps risknet's answers to response codes.
package main

import (
	"errors"
	"io"
	"log"
	"net"
	"os"

	connection "github.com/moov-io/iso8583-connection"
	messageErrors "github.com/moov-io/iso8583/errors"
	"github.com/moov-io/iso8583/network"
	"github.com/risknet/risknet/ask"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: go run . PROFILE LISTEN")
	}
	node, err := ask.Open(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	defer node.Close()
	listener, err := net.Listen("tcp", os.Args[2])
	if err != nil {
		log.Fatal(err)
	}
	log.Printf("waiting for requests at %s", listener.Addr())
	log.Fatal(serve(listener, &host{node: node, systems: &backend{settlement: os.Stdout}}))
}

// serve accepts connections. Each message is handled in a separate goroutine, so a slow check does
// not delay other payments.
func serve(listener net.Listener, h *host) error {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		_, err = connection.NewFrom(conn, spec, readLength, writeLength,
			connection.InboundMessageHandler(h.handleMessage), connection.ErrorHandler(logError))
		if err != nil {
			return err
		}
	}
}

func logError(err error) {
	unpackErr := &messageErrors.UnpackError{}
	switch {
	case errors.As(err, &unpackErr):
		log.Printf("data element %s: a message could not be read and was not answered; check its format against the spec variable in spec.go", unpackErr.FieldID)
	case !errors.Is(err, io.EOF): // EOF means that the peer closed the connection
		log.Print(err)
	}
}

func readLength(r io.Reader) (int, error) {
	header := network.NewBinary2BytesHeader()
	_, err := header.ReadFrom(r)
	return header.Length(), err
}

func writeLength(w io.Writer, length int) (int, error) {
	header := network.NewBinary2BytesHeader()
	if err := header.SetLength(length); err != nil {
		return 0, err
	}
	return header.WriteTo(w)
}
