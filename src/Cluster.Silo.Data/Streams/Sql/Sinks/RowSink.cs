using System.Text.Json;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sinks;

/// <summary>Converts the JSON rows of a SQL stream for a sink. With a change column, removed rows are appended, too.</summary>
internal sealed class RowSink<T>(IStreamSink<T> inner, SqlSink sink, Func<string, T> convert) : IKeyedSink<string>, IRemembersResults
{
    public ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) => inner.LastPublishedAsync(cancellationToken);

    public Task<string?> FindEarlierResultsAsync(CancellationToken cancellationToken) =>
        (inner as IRemembersResults)?.FindEarlierResultsAsync(cancellationToken) ?? Task.FromResult<string?>(null);

    public bool Appends => inner.Appends;

    public bool ForgetsEpochs => inner.ForgetsEpochs;

    public ValueTask PublishAsync(long epoch, IReadOnlyList<string> items, CancellationToken cancellationToken) =>
        PublishAsync(epoch, items, [], cancellationToken);

    public ValueTask PublishAsync(
        long epoch, IReadOnlyList<string> items, IReadOnlyList<string> removed, CancellationToken cancellationToken) =>
            sink.ChangeColumn is not null ? LogAsync(epoch, [.. Marked(removed, "-1"), .. Marked(items, "1")], cancellationToken)
            : removed.Count == 0 ? inner.PublishAsync(epoch, [.. items.Select(convert)], cancellationToken)
            : ((IKeyedSink<T>)inner).PublishAsync(epoch, [.. items.Select(convert)], [.. removed.Select(convert)], cancellationToken);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private IEnumerable<T> Marked(IEnumerable<string> rows, string change)
    {
        var end = $",{JsonSerializer.Serialize(sink.ChangeColumn)}:{change}}}";
        return rows.Select(row => convert(string.Concat(row.AsSpan(0, row.LastIndexOf('}')), end)));
    }

    private async ValueTask LogAsync(long epoch, IReadOnlyList<T> changes, CancellationToken cancellationToken)
    {
        try
        {
            await inner.PublishAsync(epoch, changes, cancellationToken);
        }
        catch (BadResultsException e)
        {
            throw new ResultException(
                $"{e.Message} A change cannot be set aside, because the others would not add up to the result. Correct the sink.", e);
        }
    }
}
