using Cluster.Messaging;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions.Calling;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Stores participant records in strong registers, using this silo's own proposers. An activation is the only writer of its record, so
/// after its first write it leads the register and each write takes one round. Requests are batched, and one thread runs the callbacks of
/// operations that complete together. Thread-safe.
/// </summary>
internal sealed class ParticipantStore
{
    /// <summary>The prefix of the registers' names; the participant's name follows.</summary>
    public const string Prefix = ReservedNames.Participants;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly Guid _id = Guid.NewGuid();
    private readonly Outbox<(RegisterOp Op, Action<RegisterReply> Ended)> _asked;
    private readonly Outbox<(Action<RegisterReply> Ended, RegisterReply Reply)> _ended;
    private long _ops;

    public ParticipantStore(RegisterDispatcher dispatcher, ILogger<ParticipantStore> logger)
    {
        _ended = new(Departure.AfterPass, ended => Array.ForEach(ended, end => Notify(end.Ended, end.Reply, logger)), (ended, failure) =>
            logger.WorkFailed(failure, ended.Length));
        _asked = new(
            Departure.AfterPass,
            asked => dispatcher.ExecuteHere(
                Array.ConvertAll(asked, ask => (ask.Op, new Action<RegisterReply>(reply => _ended.Add((ask.Ended, reply)))))),
            (asked, failure) => logger.WorkFailed(failure, asked.Length));
    }

    /// <summary>Reads the record from a quorum.</summary>
    public void Read(string participant, Action<RegisterReply> ended) => _asked.Add((Op(participant, RegisterOpKind.Read), ended));

    /// <summary>Writes the record by compare-and-set on the version last read or written.</summary>
    public void Write(string participant, RegisterVersion over, ParticipantRecord record, Action<RegisterReply> ended) =>
        _asked.Add(
            (Op(participant, RegisterOpKind.CompareAndSet) with { Expected = over, Value = ParticipantRecordCodec.Encode(record) }, ended));

    /// <summary>Reads the record from a quorum.</summary>
    public Task<RegisterReply> ReadAsync(string participant)
    {
        var read = new TaskCompletionSource<RegisterReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        Read(participant, read.SetResult);
        return read.Task;
    }

    /// <summary>Writes the record by compare-and-set on the version last read or written.</summary>
    public Task<RegisterReply> WriteAsync(string participant, RegisterVersion over, ParticipantRecord record)
    {
        var written = new TaskCompletionSource<RegisterReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        Write(participant, over, record, written.SetResult);
        return written.Task;
    }

    /// <summary>Deletes the record by compare-and-set on the version last written.</summary>
    public Task<RegisterReply> DeleteAsync(string participant, RegisterVersion over)
    {
        var deleted = new TaskCompletionSource<RegisterReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        _asked.Add((Op(participant, RegisterOpKind.CompareAndSet) with { Expected = over }, deleted.SetResult));
        return deleted.Task;
    }

    private static void Notify(Action<RegisterReply> ended, RegisterReply reply, ILogger logger)
    {
        try
        {
            ended(reply);
        }
#pragma warning disable CA1031 // One participant's failure must not prevent the other callbacks.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            logger.WorkFailed(failure, 1);
        }
    }

    private RegisterOp Op(string participant, RegisterOpKind kind) => new()
    {
        Id = new RegisterOpId(_id, Interlocked.Increment(ref _ops)),
        Name = Prefix + participant,
        Kind = kind,
        Timeout = Timeout,
    };
}
