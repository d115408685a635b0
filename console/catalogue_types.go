package console

// riskTypeFormInChinese translates the form field that selects merchant or personal risk types.
// The first text is the label, and the others are the options that follow it.
var riskTypeFormInChinese = map[string]string{
	"Numbers of risk types in the file": "文件中的风险类型编号",
	"ask me if the file lists persons":  "如为个人名单，系统将询问",
	"are those of merchants":            "为商户风险类型",
	"are those of persons":              "为个人风险类型",
}
