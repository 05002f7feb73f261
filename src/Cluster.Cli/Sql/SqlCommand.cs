using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Shared;
using Cluster.Sql;
using Spectre.Console;

namespace Cluster.Cli.Sql;

/// <summary><c>cluster sql [QUERY]</c>: runs queries and statements, and prints their results.</summary>
internal sealed class SqlCommand : CliCommand
{
    /// <summary>The default row limit for table output.</summary>
    private const int ShownRows = 1000;

    private readonly Argument<string?> _query = new("QUERY")
    {
        Description = "The query or statement, in DuckDB's SQL. Use single-quoted files, folders and globs as tables. "
            + "@FILE reads the query from a file. "
            + "If omitted, queries are read from a prompt or from piped input; end each with a semicolon.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _csv = new("--csv") { Description = "Write the rows as CSV, with a header line." };

    private readonly Option<bool> _spreadsheet = new("--spreadsheet")
    {
        Description = "Write CSV for a spreadsheet: strings such as =1+1 and 007 get a leading apostrophe, so that they stay text.",
    };

    private readonly NullableIntegerOption _limit = new(
        "--limit", "ROWS", min: 1, max: int.MaxValue,
        $"The maximum number of rows to write. Default: {ShownRows} in a table, all with --csv and --json.");

    private readonly Option<bool> _plan = new("--plan")
    {
        Description = "Also report how the query was split across silos, or why one silo ran it alone.",
    };

    private readonly Option<bool> _readOnly = new("--read-only")
    {
        Description = "Reject statements that write, such as CREATE TABLE, INSERT, DROP and COPY.",
    };

    public SqlCommand() : base("sql", "Runs SQL over tables, and over CSV, JSON, Parquet and Excel files that the silos can read.")
    {
        Add(_query);
        Add(_csv);
        Add(_spreadsheet);
        Add(_limit);
        Add(_plan);
        Add(_readOnly);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster sql \"SELECT city, count(*) AS sales FROM 'data/*.csv' GROUP BY city ORDER BY sales DESC\"",
        "cluster sql \"FROM 'events.jsonl' WHERE level = 'error'\" --csv > errors.csv",
        "cluster sql \"SUMMARIZE SELECT * FROM 'data/sales.parquet'\" --json",
        "cluster sql \"SELECT day, count(*) FROM 'events/*.parquet' GROUP BY day\" --plan",
        "cluster sql \"CREATE TABLE sales PARTITIONED BY (day) AS FROM 'store://main/raw/*.csv'\"",
        "cluster sql",
        "cluster sql < report.sql",
    ];

    /// <summary>At the prompt Ctrl+C cancels a query and not the command.</summary>
    public override TimeSpan? TerminationTimeoutOf(CommandContext context) =>
        context.Arguments.GetValue(_query) is null && context.Terminal.CanPrompt ? null : TerminationTimeout;

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var asCsv = IsCsv(context);
        if (asCsv && context.Json)
        {
            var option = context.Arguments.GetValue(_csv) ? _csv.Name : _spreadsheet.Name;
            throw new CommandFailedException(ExitCode.Usage, $"{option} and --json are mutually exclusive. Use only one of them.");
        }

        var text = context.Arguments.GetValue(_query) is { } given
            ? await TextOrFile.ReadAsync("QUERY", given, context.Terminal, cancellationToken)
            : null;
        if (text is not null && string.IsNullOrWhiteSpace(text))
            throw new CommandFailedException(ExitCode.Usage, "The query is empty. Specify one such as \"SELECT * FROM 'data.csv'\".");

        await using var connection = await context.ConnectAsync(cancellationToken);
        var session = new SqlSession(context.Terminal, async (query, token) =>
        {
            var table = await RunAsync(context, connection.Client, query, token);
            if (table is not null && context.Terminal.CanPrompt)
                context.WriteNote($"{Plural.Count(table.Rows.Count, "row")} in {Duration.Format(table.Duration)} on {table.Silo}");
        });
        await (text is not null ? RunAsync(context, connection.Client, text, cancellationToken)
            : context.Terminal.CanPrompt ? session.RunPromptAsync()
            : session.RunInputAsync(cancellationToken));
        return ExitCode.Ok;
    }

    /// <summary>Returns the table of a query, or null for a statement that writes.</summary>
    private async Task<SqlTable?> RunAsync(CommandContext context, ClusterClient client, string text, CancellationToken cancellationToken)
    {
        var asCsv = IsCsv(context);
        var query = SqlQuery.FromText(text);
        if (query.Writes)
        {
            await ExecuteAsync(context, client, query, cancellationToken);
            return null;
        }

        var isForPrograms = asCsv || context.Json;
        query.MaxRows = context.Arguments.GetValue(_limit) ?? (isForPrograms ? null : ShownRows);
        var table = await client.Sql.QueryAsync(query, cancellationToken);
        if (context.Json)
        {
            // One line per row is readable and works with grep.
            var rows = string.Join(",\n  ", SqlJson.Lines(table));
            context.WriteLine(rows.Length == 0 ? "[]" : $"[\n  {rows}\n]");
        }
        else if (asCsv)
        {
            WriteCsv(context, table);
        }
        else
        {
            WriteTable(context, table);
        }

        WriteWarnings(context, table.Warnings);
        if (table.IsCut)
        {
            context.WriteNote(string.Create(
                CultureInfo.InvariantCulture,
                $"Showing only the first {table.Rows.Count:N0} rows. Use --limit ROWS for more, or --csv or --json for all."));
        }

        if (context.Arguments.GetValue(_plan))
        {
            foreach (var line in PlanText.Lines(table.Plan))
                context.Terminal.Error.WriteLine(line);
        }

        return table;
    }

    private async Task ExecuteAsync(CommandContext context, ClusterClient client, SqlQuery statement, CancellationToken cancellationToken)
    {
        if (context.Arguments.GetValue(_readOnly))
            throw new SqlFailedException($"Only queries are answered with {_readOnly.Name}. Omit it to run a statement that writes.");

        var result = await client.Sql.ExecuteAsync(statement, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(result, CliJson.Documents.SqlStatementResult);
        }
        else
        {
            // A script's CSV output must contain only the rows of its queries.
            (IsCsv(context) ? context.Terminal.Error : context.Terminal.Output).WriteLine(CellText.OneLine(result.Message));
        }

        WriteWarnings(context, result.Warnings);
        foreach (var line in context.Arguments.GetValue(_plan) && result.Plan is { } plan ? PlanText.Lines(plan) : [])
            context.Terminal.Error.WriteLine(line);
    }

    public static void WriteWarnings(CommandContext context, IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
            context.Terminal.Error.WriteLine($"Warning: {CellText.OneLine(warning)}");
    }

    private bool IsCsv(CommandContext context) => context.Arguments.GetValue(_csv) || context.Arguments.GetValue(_spreadsheet);

    private void WriteCsv(CommandContext context, SqlTable table)
    {
        var csv = new SqlCsv(context.Arguments.GetValue(_spreadsheet));

        // The console passes each write to the operating system.
        foreach (var lines in csv.Lines(table).Chunk(1024))
            context.Terminal.Output.Write($"{string.Join('\n', lines)}\n");

        if (csv.Formulas > 0)
        {
            context.WriteNote(string.Create(
                CultureInfo.InvariantCulture,
                $"A spreadsheet may run {csv.Formulas:N0} of these cells as formulas. --spreadsheet keeps them as text."));
        }
    }

    private static void WriteTable(CommandContext context, SqlTable table)
    {
        const int WrapAbove = 40, Gap = 2;
        var rows = table.Rows.ToList();
        var cells = rows.ConvertAll(row => row.Select(value => value is null ? "NULL" : CellText.OneLine(CellText.Of(value))).ToArray());
        var (shown, console, needed) = (PlainTable.Create(), context.Terminal.OutputConsole(), 0);
        for (var i = 0; i < table.Columns.Count; i++)
        {
            var name = CellText.OneLine(table.Columns[i].Name);
            var width = cells.Select(row => row[i]).Append(name).Max(text => text.GetCellWidth());
            var column = PlainTable.Column(name, right: rows.Exists(row => CellText.IsNumber(row[i])));
            column.NoWrap = width <= WrapAbove;
            needed += Math.Min(width, WrapAbove) + Gap;
            shown.AddColumn(column);
        }

        // If wrapping does not make the table fit, Spectre narrows all columns alike, and the short ones disappear.
        console.Profile.Width = Math.Max(console.Profile.Width, needed);
        cells.ForEach(row => shown.AddTexts(row));
        console.Write(shown);
    }
}
