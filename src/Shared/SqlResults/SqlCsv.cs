using System.Buffers;
using Cluster.Data;
using Cluster.Sql;

namespace Cluster.Shared;

/// <summary>A result as CSV (RFC 4180, with line feeds). NULL is an empty field. An empty or padded string is quoted.</summary>
/// <param name="forSpreadsheet">Whether strings that a spreadsheet would run or change get an apostrophe before them.</param>
internal sealed class SqlCsv(bool forSpreadsheet)
{
    /// <summary>A spreadsheet may be set to semicolons or tabs. It would begin a new cell there, which could be a formula.</summary>
    private readonly SearchValues<char> _special = SearchValues.Create(forSpreadsheet ? ",;\t\"\r\n" : ",\"\r\n");

    /// <summary>How many of the cells written so far a spreadsheet may run as formulas.</summary>
    public long Formulas { get; private set; }

    /// <summary>The header, then a line for each row. A string may have line feeds within it.</summary>
    public IEnumerable<string> Lines(SqlTable table) => table.Rows.Prepend([.. table.Columns.Select(column => column.Name)])
        .Select(row => string.Join(',', row.Select(Field)));

    private string Field(object? value)
    {
        if (value is null)
            return "";

        var text = CellText.Of(value);
        if (value is string)
        {
            text = forSpreadsheet ? SpreadsheetText.Escape(text) : text;
            Formulas += SpreadsheetText.IsFormula(text) ? 1 : 0;
        }

        var isPlain = text.Length > 0 && text.AsSpan().Trim().Length == text.Length && !text.AsSpan().ContainsAny(_special);
        return isPlain ? text : DoubleQuotes.Around(text);
    }
}
