package demostory

import (
	"fmt"
	"strings"

	"github.com/risknet/risknet/jobs/explain"
)

// AcquirerCode begins the number of each merchant.
const AcquirerCode = "0102"

// Merchant is a merchant of the acquirer. The honest ones come first.
type Merchant int

// A name joins a brand and a trade.
var (
	brands = [...]explain.Text{
		explain.Textf("Maple", "红枫"), explain.Textf("Willow", "垂柳"), explain.Textf("Lotus", "荷塘"), explain.Textf("Bamboo", "翠竹"),
		explain.Textf("Sunrise", "朝阳"), explain.Textf("Old Town", "老街"), explain.Textf("Lakeside", "湖畔"), explain.Textf("North Gate", "北门"),
		explain.Textf("Magpie", "喜鹊"), explain.Textf("Peony", "牡丹"), explain.Textf("Stone Bridge", "石桥"), explain.Textf("Ginkgo", "银杏"),
		explain.Textf("Crane", "白鹤"), explain.Textf("Plum", "青梅"), explain.Textf("Hilltop", "山顶"), explain.Textf("Morning Star", "晨星"),
		explain.Textf("Jade", "碧玉"), explain.Textf("Cedar", "雪松"), explain.Textf("Orchid", "幽兰"), explain.Textf("Swallow", "飞燕"),
	}
	honestTrades = [...]trade{
		{explain.Textf(" Supermarket", "超市"), "5411"}, {explain.Textf(" Noodles", "面馆"), "5812"}, {explain.Textf(" Tea House", "茶馆"), "5812"},
		{explain.Textf(" Bakery", "面包房"), "5462"}, {explain.Textf(" Pharmacy", "药房"), "5912"}, {explain.Textf(" Books", "书店"), "5942"},
		{explain.Textf(" Fashion", "服饰"), "5691"}, {explain.Textf(" Flowers", "花店"), "5992"}, {explain.Textf(" Hardware", "五金店"), "5251"},
		{explain.Textf(" Toys", "玩具店"), "5945"},
	}
	falseTrades = [...]trade{
		{explain.Textf(" Phone Outlet", "手机特卖"), "5732"}, {explain.Textf(" Tickets", "票务"), "7922"}, {explain.Textf(" Travel Deals", "特价旅游"), "4722"},
	}
)

type trade struct {
	name explain.Text
	mcc  string
}

const (
	honestMerchants = 200
	falseShops      = 60
)

// falseShop returns the shop that opens on a day, which may be negative. The shops repeat after two months.
func falseShop(day int) Merchant {
	return Merchant(honestMerchants + (day%falseShops+falseShops)%falseShops)
}

// TerminatedShop returns the false shop that the acquirer terminates. It has closed by the end of the story.
func TerminatedShop() Merchant { return falseShop(-1) }

// The identifiers of the owner of [TerminatedShop]. The first two are the examples in their national standards.
const OwnerCompany, OwnerID, OwnerAccount = "91350100M000100Y43", "CN-ID/11010519491231002X", "0900/20000001"

// Merchants returns all merchants.
func Merchants() []Merchant {
	all := make([]Merchant, honestMerchants+falseShops)
	for i := range all {
		all[i] = Merchant(i)
	}
	return all
}

// IsHonest is false for a false shop.
func (m Merchant) IsHonest() bool { return m < honestMerchants }

func (m Merchant) trade() trade {
	if !m.IsHonest() {
		return falseTrades[int(m)%len(falseTrades)]
	}
	return honestTrades[int(m)/len(brands)]
}

// Number returns the identifier for checks and reports.
func (m Merchant) Number() string { return fmt.Sprintf("%s/%06d", AcquirerCode, 880_000+int(m)) }

// MCC returns the merchant category code.
func (m Merchant) MCC() string { return m.trade().mcc }

// Name returns the name in one language.
func (m Merchant) Name(chinese bool) string {
	return brands[int(m)%len(brands)].In(chinese, nil) + m.trade().name.In(chinese, nil)
}

// MerchantTable returns the acquirer's table of merchants as CSV.
func MerchantTable(chinese bool) []byte {
	rows := []string{"merchant,name"}
	for _, m := range Merchants() {
		rows = append(rows, m.Number()+","+m.Name(chinese))
	}
	return []byte(strings.Join(rows, "\n") + "\n")
}
