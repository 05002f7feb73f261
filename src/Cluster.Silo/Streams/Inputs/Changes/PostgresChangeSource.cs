using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Configuration;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>The rows of a table, and then its changes in commit order.</summary>
internal sealed class PostgresChangeSource<T>(PostgresChanges<T> changes, IConfiguration configuration, TimeProvider time)
    : IStreamSource<RowChange<T>>, IOwningSource
{
    private readonly RecordShape _shape = RecordShape.Of(typeof(T));
    private readonly string _connection = PostgresTable.ConnectionString(configuration, changes.Database);

    public StreamPlan Plan { get; set; } = null!;

    public int Number { get; set; }

    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) => new(["changes"]);

    public ValueTask<IStreamReader<RowChange<T>>> OpenAsync(string part, string? position, CancellationToken cancellationToken)
    {
        var slot = new ChangeSlot(_connection, ChangeSlot.NameOf(Plan, Plan.Of(PieceKind.Source).ElementAt(Number)), time);
        var feed = new PostgresFeed<T>(slot, changes.Table, _shape, LogPosition.Parse(position), time);
        return new(new ChangeReader<T>(feed, $"the table {changes.Table}", position, time));
    }
}
