using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;

namespace Cluster.Silo.Data.Hosting;

/// <summary>Feeds a cursor with the blocks of a segment on another silo, one message ahead of the reader.</summary>
internal sealed class SegmentFeed
{
    private readonly HostedJob _job;
    private readonly HostedTask _task;
    private readonly string _host;
    private readonly CancellationToken _cancellationToken;
    private FetchItem _next;
    private Task<IReadOnlyList<FetchedItem>?> _ahead;

    public SegmentFeed(HostedJob job, HostedTask task, string host, FetchItem first, CancellationToken cancellationToken)
    {
        _job = job;
        _task = task;
        _host = host;
        _next = first;
        _cancellationToken = cancellationToken;
        _ahead = FetchAsync();
    }

    public PairCursor Cursor { get; } = new();

    /// <exception cref="OutputLostException">The silo is gone or has discarded the output.</exception>
    public async Task RefillAsync()
    {
        if (await _ahead is not [{ IsMissing: false } item])
        {
            _task.ReportLostOutput(_next.Attempt);
            throw new OutputLostException();
        }

        foreach (var block in item.Blocks)
            Cursor.Add(block);

        _next = _next with { FromBlock = _next.FromBlock + item.Blocks.Count };
        if (item.IsEnd)
            Cursor.Complete();
        else
            _ahead = FetchAsync();
    }

    private Task<IReadOnlyList<FetchedItem>?> FetchAsync() => OutputFetcher.FetchAsync(_job, _host, new[] { _next }, _cancellationToken);
}
