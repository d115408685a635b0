package listfile

import (
	"slices"
	"strings"
	"testing"
)

var deviceOptions = RowOptions{Format: FormatCSV, Fields: strings.Fields("device merchant phone note code amount")}

// tableRemarks are texts that people write below tables.
var tableRemarks = []string{
	"注：以上设备已核实", "注:1.以上设备已核实", "备注：仅供内部使用", "填报日期：2026年12月23日", "共2条", "共 2 条记录", "以上共2台", "合计", "合计：2条", "总计：3笔，100.50元", "以下空白", "（以下空白）",
	"制表人：张三", "审核人: 李四  日期: 2026-12-23", "数据来源：风控部", "1、以上名单仅供内部使用", "以上设备已核实", "第1页 共3页", "--- end of list ---", "*** END ***", "End of list", "#-----明细列表结束-----",
	"#导出时间：[2026年12月23日 10:00:00]", "--------------------", "(2 rows)", "2 rows selected.", "(2 rows affected)", "Total: 2", "Total", "Grand total", "Note: checked by Li", "Prepared by: Li Si", "Source: risk department",
	"Exported on 2026-12-23", "Page 1 of 3", "联系电话：010-12345678",
}

func TestRemarksBelowTableAreIgnored(t *testing.T) {
	for _, remark := range tableRemarks {
		for name, text := range map[string]string{
			"a remark in the first cell":           "设备号,备注\nAbCd-99101,群控\nAbCd-99102,\n" + remark + ",\n",
			"a remark on a line of its own":        "设备号,备注\nAbCd-99101,群控\nAbCd-99102,\n\n" + remark + "\n",
			"a table with one column":              "设备号\nAbCd-99101\nAbCd-99102\n" + remark + "\n",
			"a table with row numbers":             "序号,设备号\n1,AbCd-99101\n2,AbCd-99102\n," + remark + "\n",
			"a remark between the rows":            "设备号,备注\nAbCd-99101,群控\n" + remark + ",\nAbCd-99102,群控\n",
			"a remark in the first of three cells": "序号,设备号,备注\n1,AbCd-99101,群控\n2,AbCd-99102,群控\n" + remark + ",,\n",
		} {
			if rows := readAll(t, strings.NewReader(text), deviceOptions); len(rows) != 2 || !strings.HasPrefix(rows[1], "AbCd-99102") {
				t.Errorf("%s, %s: got %q", remark, name, rows)
			}
		}
	}
	for name, text := range map[string]string{
		"a row with the sum of a column":             "设备号,amount\nAbCd-1,3\nAbCd-2,4\n合计,7\n",
		"rows with the sums of groups":               "设备号,amount\nAbCd-1,3\nAbCd-1 汇总,3\nAbCd-2,4\nAbCd-2 Total,4\n总计,7\n",
		"a signature below the table":                "设备号,备注\nAbCd-1,x\nAbCd-2,y\n制表人,张三\n日期,2026-12-23\n",
		"a repeated header":                          "设备号,备注\nAbCd-1,x\n设备号,备注\nAbCd-2,y\n",
		"a second header in another language":        "设备号,备注\ndevice_id,remark\nAbCd-1,x\nAbCd-2,y\n",
		"totals under a separate header":             "设备号,amount,备注\nAbCd-1,3,x\nAbCd-2,4,y\n总笔数,总金额\n`2,`7.00\n",
		"totals whose header has an empty last cell": "设备号,amount,备注\nAbCd-1,3,x\nAbCd-2,4,y\n总笔数,总金额,\n2,7.00,\n",
		"a data row after empty rows":                "设备号,备注\nAbCd-1,x\n,\n\n,\nAbCd-2,y\n",
	} {
		if rows := readAll(t, strings.NewReader(text), deviceOptions); len(rows) != 2 || !strings.HasPrefix(rows[1], "AbCd-2") {
			t.Errorf("%s: got %q", name, rows)
		}
	}
}

func TestDeviceNamesAreNotRemarks(t *testing.T) {
	for _, device := range []string{"Note12-88213", "Total-5501-AbCd", "END-2231", "Sum41", "Page-1", "注册机-001", "备注机-7", "共享单车-12", "合计算-1", "Source7", "No.12", "ABCDEF", "AA:BB:CC:DD:EE:FF", "urn:imei:90420156-025763-0",
		"total:5501-ab", "2026-12-23", "Zhang's iPhone", "设备：AbCd-1", "终端设备：AbCd-1"} {
		for _, text := range []string{"设备号,备注\nAbCd-1,x\n" + device + ",群控\n", "设备号\nAbCd-1\n" + device + "\n", "设备号,备注\nAbCd-1,x\n" + device + ",\n"} {
			if rows := readAll(t, strings.NewReader(text), deviceOptions); len(rows) != 2 || !strings.HasPrefix(rows[1], device) {
				t.Errorf("%s: got rows %q from file %q", device, rows, text)
			}
		}
	}
}

func TestSecondTableIsRefused(t *testing.T) {
	rows := readAll(t, strings.NewReader("设备号,备注\nAbCd-1,x\n\n手机号,备注\n13800138000,y\n设备号,备注\nAbCd-2,z\n"), deviceOptions)
	if len(rows) != 4 || rows[0] != "AbCd-1|x" || !strings.Contains(rows[1], "begins on line 4") || !strings.Contains(rows[2], "begins on line 4") || rows[3] != "AbCd-2|z" {
		t.Errorf("got %q", rows)
	}
}

func TestRemarksInListsAndJSONAreIgnored(t *testing.T) {
	for name, c := range map[string]struct {
		text    string
		options RowOptions
	}{
		"a list without columns": {"AbCd-1\n共2条\nNote12-88213\n注：以上设备已核实\n", RowOptions{Format: FormatValues, Fields: deviceOptions.Fields, Identity: "device"}},
		"JSON lines":             {`{"device":"AbCd-1"}` + "\n" + `{"device":"Note12-88213","note":""}` + "\n" + `{"device":"注：以上设备已核实","note":null}` + "\n", RowOptions{Format: FormatNDJSON, Fields: []string{"device", "note"}}},
	} {
		rows := readAll(t, strings.NewReader(c.text), c.options)
		for i := range rows {
			rows[i] = strings.Trim(rows[i], "|")
		}
		if !slices.Equal(rows, []string{"AbCd-1", "Note12-88213"}) {
			t.Errorf("%s: got %q", name, rows)
		}
	}
}
