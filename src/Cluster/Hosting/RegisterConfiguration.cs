using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Hosting;

/// <summary>
/// Provides the registers under a prefix as configuration. Only a complete listing replaces the values, and a value that the program's
/// options reject is held back.
/// </summary>
internal sealed class RegisterConfiguration : ConfigurationProvider, IConfigurationSource, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>The values that this thread tries. Other threads still read the published ones.</summary>
    [ThreadStatic]
    private static Trial? _trial;

    private readonly string _prefix;
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, bool> _readEarly = new(StringComparer.OrdinalIgnoreCase);
    private readonly CancellationTokenSource _stopping = new();
    private int _uses;
    private string? _problem;

    public RegisterConfiguration(string prefix)
    {
        // "config/shop" must not load "config/shopping/Limit".
        var endsInAName = ClusterRegisters.CheckLength(prefix, "prefix") is [.., var last] && char.IsLetterOrDigit(last);
        ReservedNames.Refuse(_prefix = endsInAName ? $"{prefix}/" : prefix);
    }

    /// <summary>Functions that create the program's options from the configuration.</summary>
    public IReadOnlyList<Action> Binders { get; set; } = [];

    /// <summary>Whether the program runs before the first values arrive, so that it has good values to keep instead.</summary>
    public bool IsOptional { get; init; }

    /// <summary>When its sources are rearranged, a configuration manager builds them again, and then disposes the earlier ones.</summary>
    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        Interlocked.Increment(ref _uses);
        return this;
    }

    public override bool TryGet(string key, out string? value)
    {
        if (_trial?.Owner == this)
            return _trial.TryGet(key, out value);
        if (!_loaded.Task.IsCompleted)
            _readEarly[key] = true;
        return base.TryGet(key, out value);
    }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        if (_trial?.Owner == this)
            return _trial.GetChildKeys(earlierKeys, parentPath);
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
        if (!_loaded.Task.IsCompleted && data.Keys.Where(WasReadEarly).ToList() is [_, ..] early)
            logger.ReadTooEarly(string.Join(", ", early));

        var changed = data.Keys.Union(Data.Keys, data.Comparer).Where(key => !IsPublished(key, data)).ToList();
        var hasGoodValues = IsOptional || _loaded.Task.IsCompleted;
        if (!hasGoodValues)
            Reload(data, logger);
        else if (changed.Count > 0 && TryPublish(data, logger) is not null)
            changed.ForEach(key => PublishOne(key, data, logger));

        _loaded.TrySetResult();
    }

    private bool IsPublished(string key, Dictionary<string, string?> data) =>
        (data.TryGetValue(key, out var wanted), wanted) == (Data.TryGetValue(key, out var published), published);

    /// <summary>One bad value must not block the other changes. It is tried again with each later change.</summary>
    private void PublishOne(string key, Dictionary<string, string?> wanted, ILogger logger)
    {
        var data = new Dictionary<string, string?>(Data, wanted.Comparer);
        if (wanted.TryGetValue(key, out var value))
            data[key] = value;
        else
            data.Remove(key);
        if (TryPublish(data, logger) is { } rejection)
            logger.ValueRejected(rejection, _prefix, key);
    }

    /// <summary>Returns why the program rejects the values, or null. What fails with the published values too is no reason.</summary>
    private Exception? TryPublish(Dictionary<string, string?> data, ILogger logger)
    {
        var good = Data;
        foreach (var binder in Binders)
        {
            if (Bind(binder, data) is { } rejection && Bind(binder, good) is null)
                return rejection;
        }

        // Without a host, only the reload shows whether an options monitor accepts the values.
        if (Reload(data, logger) is not { } failure)
            return null;
        if (Reload(good, logger) is null)
            return failure;
        Reload(data, logger);
        return null;
    }

    private Exception? Bind(Action binder, IDictionary<string, string?> data)
    {
        _trial = new Trial(this, data);
        try
        {
            binder();
            return null;
        }
#pragma warning disable CA1031 // The program's setters and validators may throw anything. The caller logs it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return failure;
        }
        finally
        {
            _trial = null;
        }
    }

    private AggregateException? Reload(IDictionary<string, string?> data, ILogger logger)
    {
        Data = data;
        try
        {
            OnReload();
            return null;
        }
        catch (AggregateException failure)
        {
            logger.ReloadFailed(failure, _prefix);
            return failure;
        }
    }

    private sealed class Trial : ConfigurationProvider
    {
        public Trial(RegisterConfiguration owner, IDictionary<string, string?> data) => (Owner, Data) = (owner, data);

        public RegisterConfiguration Owner { get; }
    }
}
