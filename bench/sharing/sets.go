package main

import (
	"path/filepath"
	"strings"
)

const handbook = "handbook"

// publicSet is a published table of labelled payments.
type publicSet struct {
	Name     string
	Input    string   // the arguments of risknet replay; the files are in a folder of the set's name
	Variants []string // further flags, for one run each
	// IsUnsearchable marks a set that risknet rules suggest refuses. For any other, a refusal ends the measurement.
	IsUnsearchable bool
}

var publicSets = []publicSet{
	{
		Name: "ethereum",
		Input: "incoming.csv.gz --column TimeStamp=time --column From=payer --column To=payee --column Value=amount " +
			"--column phishing=fraud",
		Variants: []string{"--code 12 --delay 24h", "--code 12", "--delay 24h", ""},
	},
	{
		Name: "featurespace",
		Input: "transactions_obf.csv.gz --outcomes labels_obf.csv.gz --currency GBP --column transactionTime=time " +
			"--column eventId=transaction_id --column accountNumber=payer --column merchantId=payee " +
			"--column transactionAmount=amount --column reportedTime=reported",
		Variants: []string{"", "--watch-payers"},
	},
	{
		Name: "adyen-mx",
		Input: "data_for_student_case_small.csv.gz --amounts fen --column creationdate=time --column card_id=payer " +
			"--column accountcode=payee --column currencycode=currency --column simple_journal=fraud",
		Variants:       []string{""},
		IsUnsearchable: true,
	},
	{
		Name: "cloudwalk",
		Input: "transactional-sample.csv.gz --currency BRL --column transaction_date=time --column user_id=payer " +
			"--column merchant_id=payee --column transaction_amount=amount --column device_id=device --column has_cbk=fraud",
		Variants: []string{""},
	},
}

func (s publicSet) arguments(sets string) []string {
	words := strings.Fields(s.Input)
	for i, word := range words {
		if strings.HasSuffix(word, ".gz") {
			words[i] = filepath.Join(sets, s.Name, word)
		}
	}
	return words
}
