package testnet

import (
	"context"
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/risk"
)

// terminateMerchant shows that a terminated merchant's owner is recognized at another acquirer, and can still pay.
func (d *Demo) terminateMerchant(ctx context.Context) error {
	shop := demostory.TerminatedShop()
	d.printStep("%s terminates its merchant %s after many disputes, and reports the owner for onboarding only", d.nameOf(acquirer), shop.Name(d.Chinese))
	var result client.ImportResult
	err := d.await(ctx, i18n.Textf("the report to be accepted"), func(ctx context.Context) (err error) {
		result, err = d.reportTermination(ctx, shop)
		return err
	})
	if err != nil {
		return err
	}
	if err := d.awaitSize(ctx, result.Size); err != nil {
		return err
	}
	application, err := d.checkOwner(ctx, "payee.person", &apiv1.Payment{Purpose: risk.PurposeOnboarding.String()}, risk.StepUp)
	if err != nil {
		return err
	}
	d.printLine("the owner applies to %s with a new company: %s, so a person reviews the application", d.nameOf(bank), application)
	purchase, err := d.checkOwner(ctx, "payer.person", &apiv1.Payment{Amount: 4500, Currency: "CNY"}, risk.Allow)
	if err != nil {
		return err
	}
	d.printLine("the owner buys groceries: %s, because a termination stops no payment", purchase)
	return nil
}

// reportTermination imports the row that the console's form would write.
func (d *Demo) reportTermination(ctx context.Context, shop demostory.Merchant) (client.ImportResult, error) {
	termination := risk.Termination{Code: cheatingCode, Reference: "T-17", LastDay: d.now().AddDate(4, 0, 0).Format(time.DateOnly)}
	termination.Identifiers = map[risk.Kind]string{
		risk.KindMerchant: shop.Number(), risk.KindCompany: demostory.OwnerCompany,
		risk.KindPerson: demostory.OwnerID, risk.KindAccount: demostory.OwnerAccount,
	}
	table := termination.Table()
	text := strings.Join(table[0], ",") + "\n" + strings.Join(table[1], ",")
	return d.importText(ctx, acquirer, client.NewReport(risk.KindMerchant, d.now()), text, client.RowOptions{Format: client.FormatCSV})
}

// checkOwner checks the owner's identity number at the bank. It returns an error if the advice is not the wanted one.
func (d *Demo) checkOwner(ctx context.Context, field string, p *apiv1.Payment, want risk.Advice) (advice string, err error) {
	q := client.Question{IsLookUp: true, Payment: p}
	if err := q.Set(field, demostory.OwnerID); err != nil {
		return "", err
	}
	c, err := d.net.Client(bank, "")
	if err != nil {
		return "", err
	}
	defer c.Close()
	err = d.await(ctx, i18n.Textf("%s to answer a check", d.nodeOfInstitution(bank).Name), func(ctx context.Context) error {
		answer, err := c.Check(ctx, &q)
		advice = answer.GetAdvice()
		return err
	})
	if err == nil && advice != want.String() {
		err = fmt.Errorf("the owner as %s got the advice %s, want %s", field, advice, want)
	}
	return advice, err
}
