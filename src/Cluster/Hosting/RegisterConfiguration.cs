using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Hosting;

/// <summary>Provides the registers under a prefix as configuration. Only a complete listing replaces the values.</summary>
internal sealed class RegisterConfiguration : ConfigurationProvider, IConfigurationSource, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly string _prefix;
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, bool> _readEarly = new(StringComparer.OrdinalIgnoreCase);
    private readonly CancellationTokenSource _stopping = new();
    private int _uses;
    private string? _problem;

    public RegisterConfiguration(string prefix)
    {
        ReservedNames.Refuse(_prefix = ClusterRegisters.CheckLength(prefix, "prefix"));
    }

    /// <summary>When its sources are rearranged, a configuration manager builds them again, and then disposes the earlier ones.</summary>
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        Interlocked.Increment(ref _uses);
        return this;
    }

    public override bool TryGet(string key, out string? value)
    {
        if (!_loaded.Task.IsCompleted)
            _readEarly[key] = true;
        return base.TryGet(key, out value);
    }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        if (!_loaded.Task.IsCompleted && parentPath is not null)
            _readEarly[parentPath] = true;
        return base.GetChildKeys(earlierKeys, parentPath);
    }

    public void Follow(ClusterRegisters registers, TimeProvider time, ILogger logger) =>
        _ = Task.Run(() => FollowAsync(registers, time, logger, _stopping.Token));

    public void Stop() => _stopping.Cancel();

    /// <summary>Blocks, because configuration has no asynchronous way to load.</summary>
    public void LoadNow(ClusterRegisters registers)
    {
        Follow(registers, TimeProvider.System, NullLogger.Instance);
        WaitUntilLoadedAsync(new ClusterClientOptions().ConnectTimeout, TimeProvider.System, default).GetAwaiter().GetResult();
    }

    public async Task WaitUntilLoadedAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            await _loaded.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Stop();
            throw new ClusterUnreachableException($"The configuration under '{_prefix}' could not be read within {timeout}. {_problem}");
        }
    }

    public void Dispose()
    {
        if (Interlocked.Decrement(ref _uses) <= 0)
            Stop();
    }

    private Task FollowAsync(ClusterRegisters registers, TimeProvider time, ILogger logger, CancellationToken stopping) =>
        Retry.Always(time, failure => Report(logger, failure.Message)).Every(RetryDelay)
            .RunAsync(() => WatchAsync(registers, logger, stopping), stopping);

    private async Task WatchAsync(ClusterRegisters registers, ILogger logger, CancellationToken stopping)
    {
        var (values, isListed) = (new SortedDictionary<string, string?>(StringComparer.Ordinal), false);
        await foreach (var change in registers.WatchPrefixAsync<AnyValue>(_prefix, cancellationToken: stopping).ConfigureAwait(false))
        {
            values.Remove(change.Name);
            switch (change)
            {
                case { Kind: PrefixEventKind.Written, Value: { Text: null, IsNull: false } value }:
                    logger.NotConfiguration(change.Name, value.Type);
                    break;
                case { Kind: PrefixEventKind.Written }:
                    values[change.Name] = change.Value?.Text;
                    break;
                case { Kind: PrefixEventKind.Listed }:
                    (isListed, _problem) = (true, null);
                    break;
                case { Kind: PrefixEventKind.Interrupted }:
                    isListed = false;
                    Report(logger, "No majority of the silos answers.");
                    break;
            }

            if (isListed)
                Publish(values, logger);
        }
    }

    /// <summary>Logging reads its section early, and again after each reload.</summary>
    private bool WasReadEarly(string key) => !key.StartsWith("Logging:", StringComparison.OrdinalIgnoreCase) && IsInReadSection(key);

    private bool IsInReadSection(string? key) =>
        key is not null && (_readEarly.ContainsKey(key) || IsInReadSection(ConfigurationPath.GetParentPath(key)));

    private void Report(ILogger logger, string problem)
    {
        if (Interlocked.Exchange(ref _problem, problem) is null)
            logger.ConfigurationStale(_prefix, problem);
    }

    private void Publish(SortedDictionary<string, string?> values, ILogger logger)
    {
        var data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, value) in values)
            data[name[_prefix.Length..].TrimStart('/').Replace('/', ':')] = value;
        var isSame = data.Count == Data.Count && data.All(Data.Contains);
        Data = data;
        if (!_loaded.Task.IsCompleted && data.Keys.Where(WasReadEarly).ToList() is [_, ..] early)
            logger.ReadTooEarly(string.Join(", ", early));
        try
        {
            if (!isSame)
                OnReload();
        }
        catch (AggregateException failure)
        {
            // An options monitor throws here if a value cannot be converted. Later changes must still arrive.
            logger.ReloadFailed(failure, _prefix);
        }

        _loaded.TrySetResult();
    }
}
