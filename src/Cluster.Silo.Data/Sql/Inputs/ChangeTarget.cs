using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Inputs;

/// <summary>The table that a statement changes. All its queries read this version, and their filters show what it depends on.</summary>
internal sealed class ChangeTarget(string name, TableSnapshot table)
{
    /// <summary>The name under which a query reads <see cref="Files"/>, with the column <see cref="PinnedTable.Position"/>.</summary>
    public const string Name = "cluster_changed_table_7f3a";

    public string TableName => name;

    public TableSnapshot Table => table;

    public IReadOnlyList<TableFile> Files { get => field ?? table.Files; init; }

    /// <summary>The filter of each use of the table, under any name. Null stands for all rows.</summary>
    public List<RowFilter?> Reads { get; init; } = [];

    private Dictionary<string, int> Numbers => field ??= Files.Index().ToDictionary(file => file.Item.Path, file => file.Index);

    public long FirstPositionOf(TableFile file) => (long)Numbers[file.Path] << PinnedTable.RowBits;

    /// <summary>Describes some of the files for a worker.</summary>
    public async Task<PinnedTable> PinAsync(IReadOnlyList<TableFile> files, StoreListing listing, CancellationToken cancellationToken)
    {
        var pinned = await TableInputs.PinAsync(Name, table, files, listing, cancellationToken).ConfigureAwait(false);
        return pinned with
        {
            Columns = [.. pinned.Columns, new(PinnedTable.Position, "BIGINT")],
            Files = [.. pinned.Files.Zip(files, (described, file) => described with { FirstPosition = FirstPositionOf(file) })],
        };
    }
}
