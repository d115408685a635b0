package main

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"

	"github.com/risknet/risknet/client"
)

// paidOrder is a purchase order in a settlement system.
type paidOrder struct {
	paidBy    string
	amount    int64
	isSettled bool
}

// holdJSON is a hold as the JSON API returns it.
type holdJSON struct {
	ID       string `json:"id"`
	Cursor   string `json:"cursor"`
	Partner  string `json:"partner"`
	Order    string `json:"order"`
	Amount   string `json:"amount"`
	ToDo     string `json:"toDo"`
	Received bool   `json:"received"`
}

// runSettlementSystem implements the script command `settle ORDERS.csv COUNT`, which simulates an
// acquirer's settlement system. It polls the node for holds (requests to delay a payout), and
// answers them based on the orders in the file. It exits after COUNT answers.
func runSettlementSystem() {
	if err := settleHolds(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "settle:", err)
		os.Exit(1)
	}
}

func settleHolds(file, count string) error {
	orders, err := readOrders(file)
	if err != nil {
		return err
	}
	wantAnswers, err := strconv.Atoi(count)
	if err != nil {
		return err
	}
	profile, err := client.LoadProfile(os.Getenv(client.ProfileEnv))
	if err != nil {
		return err
	}
	tlsConfig, err := profile.TLS()
	if err != nil {
		return err
	}
	call := func(method string, in, out any) error {
		return callJSON(&http.Client{Transport: &http.Transport{TLSClientConfig: tlsConfig, DisableKeepAlives: true}}, "https://"+profile.HTTP+"/risknet.v1.Holds/"+method, in, out)
	}
	for answerCount, cursor := 0, "0"; answerCount < wantAnswers; {
		var list struct{ Holds []holdJSON }
		if err := call("ListHolds", map[string]any{"toDo": true, "after": cursor, "waitMs": 10_000}, &list); err != nil {
			return err
		}
		for _, h := range list.Holds {
			cursor = h.Cursor
			answer, err := orders.answer(&h)
			if err != nil {
				return err
			}
			if answer == nil {
				continue // left for a person to decide
			}
			if err := call("AnswerHold", answer, nil); err != nil {
				return err
			}
			fmt.Println(h.Order, answer["answer"], answer["reason"])
			answerCount++
		}
	}
	return nil
}

type paidOrders map[string]paidOrder

func readOrders(file string) (paidOrders, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	orders := paidOrders{}
	for _, row := range rows {
		amount, _ := strconv.ParseInt(row[2], 10, 64) // the header row has no amount
		orders[row[0]] = paidOrder{row[1], amount, row[3] == "settled"}
	}
	return orders, err
}

func (o paidOrders) answer(h *holdJSON) (map[string]any, error) {
	order, exists := o[h.Order]
	refuse := func(reason string) (map[string]any, error) {
		return map[string]any{"id": h.ID, "answer": "refused", "reason": reason}, nil
	}
	switch {
	case !exists:
		return refuse("unknown_order")
	case order.paidBy != h.Partner:
		return refuse("not_your_customer")
	case order.isSettled:
		return refuse("already_settled")
	case h.ToDo == "look_up":
		return nil, nil
	case h.ToDo == "release":
		return map[string]any{"id": h.ID, "answer": "released", "reason": "cleared"}, nil
	}
	amount, err := strconv.ParseInt(h.Amount, 10, 64)
	return map[string]any{"id": h.ID, "answer": "held", "amount": min(amount, order.amount), "paidBy": order.paidBy, "orderAmount": order.amount}, err
}

func callJSON(c *http.Client, url string, in, out any) error {
	text, err := json.Marshal(in)
	if err != nil {
		return err
	}
	response, err := c.Post(url, "application/json", bytes.NewReader(text))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if text, err = io.ReadAll(response.Body); err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, text)
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(text, out)
}
