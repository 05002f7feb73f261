using System.Threading.Channels;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql;

namespace Cluster.Silo.Sql.Parts;

/// <summary>
/// Runs the parts of one query step on several silos. Each silo takes the next part when it finishes one, so a slow silo does less work. A
/// lost silo's part is reassigned.
/// </summary>
/// <param name="step">The step.</param>
/// <param name="reads">The rows of the step before.</param>
/// <param name="question">The original request.</param>
/// <param name="localInputs">See <see cref="SqlPart.LocalInputs"/>.</param>
/// <param name="hosts">The silos.</param>
internal sealed class PartRun(
    SplitStep step, IReadOnlyList<SqlPartRows> reads, SqlQuestion question, LocalInputs? localInputs, SiloCalls<ISqlPartHost> hosts)
{
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(500);

    /// <summary>The retry window for starting a part. It is short because another silo can take the part without losing work.</summary>
    private static readonly CallRetries FirstRetries = new() { Within = TimeSpan.FromSeconds(3) };

    /// <summary>The retry window for a silo that runs a part or keeps its rows.</summary>
    internal static readonly CallRetries Retries = new() { Within = TimeSpan.FromSeconds(15) };

    private readonly Channel<int> _open = Channel.CreateUnbounded<int>();
    private readonly SqlPartAnswer?[] _answers = new SqlPartAnswer?[step.Parts.Count];
    private readonly SqlPartRows[] _rows = new SqlPartRows[step.Parts.Count];
    private readonly SqlPlanPart[] _plan = new SqlPlanPart[step.Parts.Count];
    private int _left = step.Parts.Count;

    /// <summary>The locations of the finished parts' rows.</summary>
    public IReadOnlyList<SqlPartRows> Rows => [.. _rows.Where(rows => rows is not null)];

    /// <summary>Which silo ran which part.</summary>
    public IReadOnlyList<SqlPlanPart> Plan => _plan;

    /// <summary>A silo that was lost while holding rows of the previous step.</summary>
    public SiloAddress? Lost => _answers.FirstOrDefault(answer => answer?.Lost is not null)?.Lost;

    /// <summary>Runs all parts. Returns the error of a failed part, or null if all succeeded.</summary>
    public async Task<string?> RunAsync(IReadOnlyList<ClusterMember> silos, CancellationToken cancellationToken)
    {
        for (var part = 0; part < _answers.Length; part++)
            _open.Writer.TryWrite(part);

        // The first failure cancels the other parts.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = silos.Select(silo =>
            ServeAsync(silo, silos.Count(other => other.SiloAddress.Endpoint.Address.Equals(silo.SiloAddress.Endpoint.Address)), ending))
            .ToList();
        await Task.WhenAll(running).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return _answers.FirstOrDefault(answer => answer?.Error is not null)?.Error
            ?? (_left > 0 ? "the silos that ran its parts were lost" : null);
    }

    private async Task ServeAsync(ClusterMember silo, int neighbours, CancellationTokenSource ending)
    {
        try
        {
            await foreach (var number in _open.Reader.ReadAllAsync(ending.Token).ConfigureAwait(false))
            {
                var part = step.Parts[number];
                var asked = new SqlPart(
                    Guid.NewGuid(), question with { Text = part.Query, MaxRows = int.MaxValue, AsArrow = false },
                    part.Columns, part.Slice, neighbours, step.Buckets, part.Bucket, reads, step.GivesResult)
                {
                    Inputs = (part.Inputs ?? question.Inputs)?.ToBytes(),
                    Write = part.Write,
                    LocalInputs = localInputs,
                };
                if (await AskAsync(silo.SiloAddress, asked, ending.Token).ConfigureAwait(false) is not { } answer)
                {
                    _open.Writer.TryWrite(number);
                    return;
                }

                _answers[number] = answer;
                _plan[number] = new SqlPlanPart(silo.Name, part.Reads, answer.Duration);
                if (answer.Error is not null)
                {
                    await ending.CancelAsync().ConfigureAwait(false);
                    return;
                }

                _rows[number] = new SqlPartRows(silo.SiloAddress, asked.Id, part.Table, answer.Bytes, answer.Rows);
                if (Interlocked.Decrement(ref _left) == 0)
                    _open.Writer.Complete();
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The caller canceled, or another part failed.
        }
    }

    /// <summary>Sends a part to a silo and waits for its response. Returns null if the silo is lost.</summary>
    private async Task<SqlPartAnswer?> AskAsync(SiloAddress silo, SqlPart part, CancellationToken cancellationToken)
    {
        SqlPartAnswer? answer = null;
        var retries = FirstRetries;
        try
        {
            while (answer is null && hosts.IsActive(silo)
                && await hosts.AskAsync(silo, host => host.RunAsync(part, Wait), retries, cancellationToken)
                    .ConfigureAwait(false) is { } reply)
            {
                answer = reply.Value;
                retries = Retries;
            }

            return answer;
        }
        finally
        {
            if (answer is null)
            {
                // Cancel the part if it is running. If this message is lost, the silo cancels it after a timeout.
                hosts.At(silo).DropAsync([part.Id]).Ignore();
            }
        }
    }
}
