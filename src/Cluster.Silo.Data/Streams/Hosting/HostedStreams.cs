using Cluster.Silo.Compute;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>The streams that run in this process, for <see cref="IStreamHost"/>. Its calls interleave on one scheduler.</summary>
internal sealed class HostedStreams(StreamServices services) : IHostedWork
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);
    private readonly Dictionary<string, HostedStream> _streams = [];

    public Task DropAllAsync() => Task.WhenAll(_streams.Keys.ToList().Select(DropAsync));

    public Task DropAsync(string name)
    {
        services.Release(name);
        return CloseAsync(name, long.MaxValue);
    }

    public async Task<HostAnswer> OpenAsync(StreamPlan plan, StreamShare share)
    {
        StreamCode code;
        try
        {
            // Load the code before reading _streams, because other calls interleave. The driver retries after an OrleansException.
            code = await services.CodeOfAsync(plan);
        }
        catch (Exception e) when (e is not OrleansException)
        {
            return Failed(plan, e);
        }

        if (_streams.GetValueOrDefault(plan.Name) is { } known && known.Plan.Revision != plan.Revision)
        {
            if (known.Plan.Life == plan.Life && known.Run > share.Run)
                return new HostAnswer(true, new ShareAnswer(false));

            // Another build takes over, or the stream was forgotten and another one has its name.
            _streams.Remove(plan.Name);
            await known.DisposeAsync();
        }

        if (!_streams.TryGetValue(plan.Name, out var stream))
        {
            try
            {
                _streams.Add(plan.Name, stream = new HostedStream(plan, code, services));
            }
            catch (Exception e)
            {
                return Failed(plan, e);
            }
        }

        var answer = await WaitAsync(stream.OpenAsync(share), opened => new HostAnswer(true, opened));
        return answer.IsOver ? answer : answer with { Trouble = await stream.FindTroubleAsync() };
    }

    public async Task<HostAnswer> EndAsync(string stream, EpochEnd end)
    {
        if (!_streams.TryGetValue(stream, out var hosted))
            return new HostAnswer(true);

        var answer = await WaitAsync(hosted.EndAsync(end), report => new HostAnswer(true, Report: report));
        return answer.IsOver ? answer : answer with { Trouble = await hosted.FindTroubleAsync(), Awaited = hosted.Awaited };
    }

    public Task<Dictionary<int, long>> DeliverAsync(string stream, IReadOnlyList<StreamMessage> messages) =>
        _streams.TryGetValue(stream, out var hosted)
            ? Task.Run(() => hosted.Receive(messages))
            : Task.FromResult<Dictionary<int, long>>([]);

    public Task<ViewRows?> ReadViewAsync(string stream, int view, long run, long epoch) =>
        _streams.TryGetValue(stream, out var hosted) && hosted.Run == run
            ? hosted.ReadViewAsync(view, run, epoch)
            : Task.FromResult<ViewRows?>(null);

    public async Task CloseAsync(string stream, long run)
    {
        if (_streams.TryGetValue(stream, out var hosted) && (hosted.Run ?? 0) <= run)
        {
            _streams.Remove(stream);
            await hosted.DisposeAsync();
        }
    }

    /// <summary>Reports a failure to the driver, which shows it in the stream's status.</summary>
    private HostAnswer Failed(StreamPlan plan, Exception failure)
    {
        services.Logger.PipelineFailed(failure, plan.Name);
        return new HostAnswer(true, new ShareAnswer(false, failure.Message));
    }

    /// <summary>Responds before the caller times out. The caller then polls again and waits for the same work.</summary>
    private async Task<HostAnswer> WaitAsync<T>(Task<T> work, Func<T, HostAnswer> answer)
    {
        await ((Task)work).WaitAsync(MaxWait, services.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return work.IsCompleted ? answer(await work) : new HostAnswer(false);
    }
}
