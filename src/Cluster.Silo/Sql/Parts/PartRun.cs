using System.Threading.Channels;
using Cluster.Silo.Compute;
using Cluster.Silo.Sql.Splitting;
using Cluster.Sql;

namespace Cluster.Silo.Sql.Parts;

/// <summary>
/// Runs the parts of one step of a query on several silos. Each silo takes the next part when it has ended one, so that a slow silo does
/// less. The part of a silo that is lost goes to another one.
/// </summary>
/// <param name="step">The step.</param>
/// <param name="reads">The rows of the step before.</param>
/// <param name="question">The query's own.</param>
/// <param name="localInputs">See <see cref="SqlPart.LocalInputs"/>.</param>
/// <param name="hosts">The silos.</param>
internal sealed class PartRun(
    SplitStep step, IReadOnlyList<SqlPartRows> reads, SqlQuestion question, string? localInputs, SiloCalls<ISqlPartHost> hosts)
{
    private static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a silo may be silent before it begins a part: silos of older versions never do.</summary>
    private static readonly CallRetries FirstRetries = new() { Within = TimeSpan.FromSeconds(3) };

    /// <summary>How long a silo that runs a part, or keeps its rows, may be silent.</summary>
    internal static readonly CallRetries Retries = new() { Within = TimeSpan.FromSeconds(15) };

    private readonly Channel<int> _open = Channel.CreateUnbounded<int>();
    private readonly SqlPartAnswer?[] _answers = new SqlPartAnswer?[step.Parts.Count];
    private readonly SqlPartRows[] _rows = new SqlPartRows[step.Parts.Count];
    private readonly SqlPlanPart[] _plan = new SqlPlanPart[step.Parts.Count];
    private int _left = step.Parts.Count;

    /// <summary>Where the rows of the parts are that have ended.</summary>
    public IReadOnlyList<SqlPartRows> Rows => [.. _rows.Where(rows => rows is not null)];

    /// <summary>Which silo ran which part.</summary>
    public IReadOnlyList<SqlPlanPart> Plan => _plan;

    /// <summary>A silo that is gone with rows of the step before.</summary>
    public SiloAddress? Lost => _answers.FirstOrDefault(answer => answer?.Lost is not null)?.Lost;

    /// <summary>Runs all parts. Returns why one failed; null when all have their rows.</summary>
    public async Task<string?> RunAsync(IReadOnlyList<ClusterMember> silos, CancellationToken cancellationToken)
    {
        for (var part = 0; part < _answers.Length; part++)
        {
            _open.Writer.TryWrite(part);
        }

        // The first failure ends the other parts.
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
                    Guid.NewGuid(), question with { Text = part.Query, MaxRows = int.MaxValue, TakesPieces = true, AsArrow = false },
                    part.Columns, part.Slice, neighbours, step.Buckets, part.Bucket, reads, step.GivesResult).Pack();
                asked = asked with { Write = part.Write, LocalInputs = localInputs };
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
                {
                    _open.Writer.Complete();
                }
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The caller has left, or another part has failed.
        }
    }

    /// <summary>Gives a part to a silo and waits for its answer; null when the silo is lost.</summary>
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
                // Stops the part if it runs. A silo that does not hear this does so by itself.
                hosts.At(silo).DropAsync([part.Id]).Ignore();
            }
        }
    }
}
