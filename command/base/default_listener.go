package base

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/tcpowner"
)

// Any account can listen on the default TCP address, and the user's token may be meant for a different agent.

// checkDefaultListener returns an error unless the process at the other end of a connection may get a token.
func checkDefaultListener(ctx context.Context, conn net.Conn) error {
	listener, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return err
	}
	address := "http://" + listener.String()
	owner, err := tcpowner.OfListener(listener)
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return checkIsAgent(ctx, address)
	case err != nil:
		return tokenWithheld(address, "it is not known which account listens there")
	case owner != 0 && int64(owner) != int64(os.Geteuid()):
		return tokenWithheld(address, "a different account listens there")
	}
	return nil
}

// checkIsAgent asks without a token whether an agent answers at an address.
func checkIsAgent(ctx context.Context, address string) error {
	client, err := api.NewClient(api.ClientConfig{Address: address})
	if err != nil {
		return err
	}
	defer client.Close()
	health, err := client.Ready(ctx)
	if err != nil || health == (api.Health{}) { // An agent that is not ready gives a reason.
		return tokenWithheld(address, "no agent answers there")
	}
	return nil
}

func tokenWithheld(address, reason string) error {
	return Failf("the token was not sent to %s, because %s", address, reason).
		WithHint("name the agent that the token is for with -address or %s", EnvAddress)
}
