using System.Globalization;
using System.Reflection;
using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Silo.Streams.Mirrors;
using Cluster.Silo.Streams.Mirrors.Refills;
using Cluster.Silo.Tables;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>The rows of some tables, and then their changes in commit order.</summary>
/// <remarks>If <c>isAtomic</c>, results wait for the end of a snapshot or a transaction.</remarks>
internal abstract class PostgresLogSource<T>(
    string database, string[] names, bool isAtomic, IConfiguration configuration, TimeProvider time)
    : IStreamSource<RowChange<T>>, IOwningSource
{
    private readonly string _connection = PostgresTable.ConnectionString(configuration, database);

    public StreamPlan Plan { get; set; } = null!;

    public int Number { get; set; }

    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) => new(["changes"]);

    public virtual string? ProgressAt(string? position) => !isAtomic ? null : LogPosition.Parse(position) switch
    {
        { IsCopied: false, Copied: 0 } => "Beginning the snapshot.",
        { IsCopied: false } at => string.Create(
            CultureInfo.InvariantCulture,
            $"Reading the snapshot of {names[at.Table]}: {at.Copied:N0} of about {Math.Max(at.Copied, at.Expected):N0} rows in all."),
        var at => at.TransactionProgress,
    };

    public ValueTask<IStreamReader<RowChange<T>>> OpenAsync(string part, string? position, CancellationToken cancellationToken)
    {
        var slot = new ChangeSlot(_connection, ChangeSlot.NameOf(Plan, Plan.Of(PieceKind.Source).ElementAt(Number)), time);
        var title = names is [] ? $"the database {database}" : $"the table{(names.Length > 1 ? "s" : "")} {string.Join(", ", names)}";
        return new(new ChangeReader<T>(NewFeed(slot, LogPosition.Parse(position), time), title, position, time));
    }

    protected abstract FollowedTable<T>[] NewTables();

    protected virtual IChangeFeed<T> NewFeed(ChangeSlot slot, LogPosition start, TimeProvider clock) =>
        new PostgresFeed<T>(slot, new(NewTables(), start, isAtomic), clock);
}

internal sealed class PostgresChangeSource<T>(PostgresChanges<T> changes, IConfiguration configuration, TimeProvider time)
    : PostgresLogSource<T>(changes.Database, [changes.Table], isAtomic: false, configuration, time)
{
    protected override FollowedTable<T>[] NewTables() => [new TypedTable<T, T>(changes.Table, row => row, default)];
}

internal sealed class PostgresTextSource(
    PostgresTables source, IConfiguration configuration, TableCatalog catalog, DeltaTables tables, TimeProvider time)
    : PostgresLogSource<DatabaseRow>(source.Database, [.. source.Tables.Select(table => table.Name)], isAtomic: true, configuration, time),
        ITypedSource
{
    public TypeWatch? Types { get; set; }

    private bool IsMirror => source.Tables is [] or [{ Layout: null }, ..];

    public override string? ProgressAt(string? position) =>
        IsMirror ? MirrorStatus.ProgressAt(LogPosition.Parse(position), Plan) : base.ProgressAt(position);

    protected override FollowedTable<DatabaseRow>[] NewTables() => [.. source.Tables.Select((table, i) => new TextTable(table, i, Types))];

    protected override IChangeFeed<DatabaseRow> NewFeed(ChangeSlot slot, LogPosition start, TimeProvider clock) => IsMirror
        ? new MirrorFeed(slot, new MirrorEvents(MirrorPlan.Find(Plan)!, start), new CopyVerdicts(catalog, tables, clock), clock)
        : base.NewFeed(slot, start, clock);
}

internal sealed class PostgresRecordSource<TRows>(PostgresTables<TRows> source, IConfiguration configuration, TimeProvider time)
    : PostgresLogSource<DatabaseRow>(source.Database, source.Tables, isAtomic: true, configuration, time)
{
    protected override FollowedTable<DatabaseRow>[] NewTables()
    {
        var (tables, create) = (new List<FollowedTable<DatabaseRow>>(), ((Delegate)NewTable<bool>).Method.GetGenericMethodDefinition());
        for (var rest = typeof(TRows); rest.GenericTypeArguments is [var row, var next]; rest = next)
        {
            tables.Add((FollowedTable<DatabaseRow>)create.MakeGenericMethod(row)
                .Invoke(this, BindingFlags.DoNotWrapExceptions, null, [tables.Count], null)!);
        }

        return [.. tables];
    }

    private TypedTable<TRow, DatabaseRow> NewTable<TRow>(int number)
    {
        var (codec, bytes) = (new CodecSet(forKeys: false).Get<TRow>(), new RowWriter());
        return new(source.Tables[number], Serialize, new(number, []));

        DatabaseRow Serialize(TRow row)
        {
            bytes.Length = 0;
            codec.Write(bytes, row);
            return new(number, bytes.Written.ToArray());
        }
    }
}
