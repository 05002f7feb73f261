"""Saves the table of SavedTableTests in many ways, into the folder that is given."""
import csv, os, sys
from datetime import date
import openpyxl, pandas as pd, pyarrow as pa, pyarrow.dataset as ds

os.chdir(sys.argv[1])
NAMES = ["city", "day", "zip", "units", "share", "amount"]
ROWS = [
    ["Köln", date(2024, 1, 15), "01067", 1200, 0.125, 1234.5],
    ["Oslo", date(2024, 2, 1), "20095", 7, 0.5, -20.25],
    ["São Paulo", date(2024, 3, 31), "80331", None, 0.07, 99.5],
    ["Rome", date(2024, 4, 2), "00100", 3, 1.0, 2500.75],
]
TOTAL = ["Total", None, None, 1210, None, 3814.5]
table = pd.DataFrame(ROWS, columns=NAMES)
plain = table.to_csv(index=False, lineterminator="\n")
lines = plain.splitlines()


def save(name, text, encoding="utf-8"):
    os.makedirs(os.path.dirname(name) or ".", exist_ok=True)
    with open(name, "w", encoding=encoding, newline="") as file:
        file.write(text)


def shown(name, separator=",", missing="", **formats):
    """Saves values as a spreadsheet shows them."""
    cells = [[missing if value is None else formats.get(column, str)(value) for column, value in zip(NAMES, row)] for row in ROWS]
    with open(name, "w", encoding="utf-8", newline="") as file:
        csv.writer(file, delimiter=separator).writerows([NAMES] + cells)


def local(value, form, group):
    return format(value, form).translate({ord(","): group, ord("."): ","})


def workbook(name, rows):
    book = openpyxl.Workbook()
    for row in rows:
        book.active.append(row)
    book.save(name)


save("pandas.csv", plain)
save("others.csv", "city,day,zip,units,share\nOslo,2024-05-01,01067,50,0.9\nKöln,2023-12-01,00100,,0.2\n")
table.to_csv("pandas-index.csv")
save("crlf-mark.csv", "\r\n".join(lines), "utf-8-sig")
save("cr.csv", plain.replace("\n", "\r"))
save("mixed-ends.csv", plain.replace("\n", "\r\n", 2))
save("blank-lines.csv", "\n".join(lines[:2] + ["", "   "] + lines[2:] + ["", "", ""]))
table.to_csv("quoted.csv", index=False, quoting=csv.QUOTE_ALL)
save("spaces.csv", plain.replace(",", " , "))
table.to_csv("tabs.tsv", index=False, sep="\t", na_rep="\\N")
table.to_csv("utf16.csv", index=False, sep="\t", encoding="utf-16")
shown("german.csv", ";", "-", day=lambda day: f"{day:%d.%m.%Y}", units=lambda x: local(x, ",", "."),
      share=lambda x: local(x, ".1%", "."), amount=lambda x: local(x, ",.2f", ".") + " €")
shown("french.csv", ";", "#N/A", day=lambda day: f"{day:%d/%m/%Y}", units=lambda x: local(x, ",", "\u202f"),
      share=lambda x: local(x, "", ""), amount=lambda x: local(x, ",", "\u00a0").replace("-", "\u2212"))
shown("accounting.csv", ",", "#DIV/0!", day=lambda day: f"{day.month}/{day.day}/{day.year}", units=lambda x: f"{x:,}",
      share=lambda x: f"{x:.2%}", amount=lambda x: f"(${-x:,.2f})" if x < 0 else f"${x:,.2f} ")
shown("british.csv", ",", "n/a", day=lambda day: f"{day:%d/%m/%Y}", amount=lambda x: f"£{x:,}".replace("£-", "-£"))
shown("month-names.csv", day=lambda day: f"{day:%d-%b-%y}", amount=lambda x: f"{-x}-" if x < 0 else x)
shown("exponents.csv", day=lambda day: f"{day:%Y/%m/%d}", amount=lambda x: f"{x:.6E}")
save("title.csv", "Sales of 2024,,,,,\n,,,,,\n" + plain)
save("comments.csv", "# Exported: 2024-05-01\n# Source: the shop\n" + plain)
save("two-headers.csv", "Place,,,Values,,\n" + plain)
save("sep-line.csv", "sep=;\r\n" + table.to_csv(index=False, sep=";", decimal=",", lineterminator="\r\n"))
save("padded.csv", plain.replace("\n", ",,\r\n") + ",,,,,,,\r\n" * 3)
table[NAMES[::-1]].to_csv("reversed.csv", index=False)
table.rename(columns=lambda name: name.upper() + " ").to_csv("upper.CSV", index=False)
table.to_csv("packed.csv.gz", index=False)
with pa.output_stream("packed.csv.zst", compression="zstd") as file:
    file.write(plain.encode())
table.astype({"day": str}).to_json("lines.jsonl", orient="records", lines=True)
table.astype({"day": str}).to_json("array.json", orient="records", indent=2)
table.to_parquet("pandas.parquet")
save("parts/a.csv", table[:1].to_csv(index=False))
save("parts/b.csv", table[1:][NAMES[::-1]].to_csv(index=False, sep=";", decimal=","))
save("parts/.ipynb_checkpoints/a-checkpoint.csv", plain)
ds.write_dataset(pa.Table.from_pandas(table), "hive", format="csv", partitioning=["city"], partitioning_flavor="hive")

table.to_excel("pandas.xlsx", index=False)
book = openpyxl.Workbook()
sheet = book.create_sheet("Sales")
sheet["B1"] = "Sales of 2024"
sheet["K20"].number_format = "0.00"
for row, values in enumerate([NAMES] + [[*row[:2], int(row[2]), row[3] or "#DIV/0!", *row[4:]] for row in ROWS], 3):
    for column, (value, form) in enumerate(zip(values, ["@", "dd/mm/yyyy", "00000", "#,##0", "0%", '"$"#,##0']), 2):
        sheet.cell(row, column, value).number_format = form
book.save("formatted.xlsx")
sheet["XFD1048576"].number_format = "0.00"
book.save("far-style.xlsx")
sheet["XFD1048576"] = 1
book.save("far-corner.xlsx")

save("total.csv", plain + "Total,,,1210,,3814.5\n")
save("units-row.csv", "\n".join([lines[0], ",,,pieces,%,EUR"] + lines[1:]) + "\n")
save("fenced.csv", "```csv\n" + plain + "```\n")
save("windows.csv", plain, "cp1252")
workbook("total.xlsx", [NAMES] + ROWS + [TOTAL])
workbook("formulas.xlsx", [NAMES] + [[*row[:3], "=1+1", *row[4:]] for row in ROWS])
with pd.ExcelWriter("sheets.xlsx") as writer:
    table.to_excel(writer, sheet_name="North", index=False)
    table[:2].to_excel(writer, sheet_name="South", index=False)
with open("pandas.xlsx", "rb") as whole, open("cut.xlsx", "wb") as cut:
    cut.write(whole.read()[:2000])
