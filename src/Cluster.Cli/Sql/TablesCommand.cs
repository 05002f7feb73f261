using Cluster.Cli.Json;
using Cluster.Sql;
using Spectre.Console;

namespace Cluster.Cli.Sql;

/// <summary><c>cluster tables</c>: the catalog.</summary>
internal sealed class TablesCommand() : CliCommand("tables", "Lists the tables and views.")
{
    public override IReadOnlyList<string> Examples => ["cluster tables", "cluster tables --json | jq '.[] | {name, columns}'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var tables = await connection.Client.Tables.ListAsync(cancellationToken);
        if (context.Json)
            context.WriteDocument(tables, CliJson.Documents.IReadOnlyListSqlTableInfo);
        else if (tables.Count == 0)
            context.WriteLine("No table yet. Create one with: cluster sql \"CREATE TABLE NAME AS FROM 'FILE'\"");
        else
            Write(context, tables);

        return ExitCode.Ok;
    }

    private static void Write(CommandContext context, IReadOnlyList<SqlTableInfo> tables)
    {
        var list = PlainTable.Create("NAME", "KIND", "COLUMNS", "VERSION", "LOCATION");
        foreach (var table in tables)
        {
            list.AddTexts(
                KeyText.Display(table.Name, 80),
                table.Kind.ToString().ToLowerInvariant(),
                table.Error is null ? $"{table.Columns.Count}" : "-",
                table.Version?.ToString() ?? "-",
                KeyText.Display(table.Location ?? "-", 120));
        }

        context.Terminal.OutputConsole().Write(list);
        foreach (var table in tables.Where(table => table.Error is not null))
            context.WriteNote(KeyText.Display($"Warning: {table.Name} cannot be read: {table.Error}", 2000));
    }
}
