using Cluster.Formats;
using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Statements;

/// <summary>The table to which one attempt at a statement uploads files, from any silo.</summary>
/// <param name="Location">The table's folder.</param>
/// <param name="Schema">Its columns; null if it gets those of the query.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.TableDestination")]
internal sealed record TableDestination(string Location, TableSchema? Schema)
{
    /// <summary>Marks the names of the attempt's files.</summary>
    [Id(0)]
    public string Tag { get; init; } = TablePartitions.NewTag();

    [Id(1)]
    public IReadOnlyList<string> PartitionBy { get; init; } = [];

    [Id(2)]
    public IReadOnlyList<string> NotNull { get; init; } = [];

    public static TargetColumn[] Targets(IEnumerable<TableColumn> columns) =>
    [
        .. columns.Select(one =>
            new TargetColumn(one.Name, one.SqlType, one.IsNullable) { Declared = one.DeclaredType, SourceType = one.SourceType }),
    ];

    /// <summary>Adds the columns and partitions of an existing table to an output.</summary>
    public QueryOutput Filling(QueryOutput output) =>
        Schema is null ? output : output with { Into = Targets(Schema.Columns), PartitionBy = Schema.PartitionColumns };

    /// <exception cref="TableException">A new table cannot have the columns of these rows.</exception>
    public TableSchema SchemaOf(WrittenRows rows)
    {
        if (Schema is not null)
            return Schema;

        var columns = rows.Columns.Select(column => new TableColumn(column.Name, TypeOf(column), !NotNull.Contains(column.Name))
        {
            DeclaredType = column.Declared,
            SourceType = column is { Type: "string", Declared: null } ? column.SourceType : null,
        });
        var schema = new TableSchema([.. columns], PartitionBy);
        schema.Check();
        return schema with { PartitionColumns = [.. schema.PartitionColumns.Select(name => schema.Find(name)!.Name)] };
    }

    /// <summary>Deletes the attempt's other files. VACUUM deletes those that arrive later, or that remain after a failure here.</summary>
    public async Task DeleteExceptAsync(FileStores stores, IReadOnlyList<TableFile> kept, CancellationToken stop)
    {
        await DeleteAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task DeleteAsync()
        {
            var (store, root) = stores.Resolve($"{Location}/");

            // Only names are compared: a file system that ignores case may list a partition's folder in another spelling.
            var names = kept.Select(file => Path.GetFileName(file.Path)).ToHashSet();
            var unused = (await store.ListAsync(root, stop).ConfigureAwait(false)).Select(file => file.Key)
                .Where(key => TablePartitions.HasTag(key, Tag) && !names.Contains(Path.GetFileName(key)));
            await Parallel.ForEachAsync(unused, stop, (key, token) => new ValueTask(store.DeleteAsync(key, token))).ConfigureAwait(false);
        }
    }

    private static string TypeOf(WrittenColumn column) => column.Type switch
    {
        "array" => TableTypes.Array(TypeOf(column.Children[0])),
        "map" => TableTypes.Map(TypeOf(column.Children[0]), TypeOf(column.Children[1])),
        "struct" => TableTypes.Struct([.. column.Children.Select(field => new TableColumn(field.Name, TypeOf(field)))]),
        var primitive => primitive,
    };
}
