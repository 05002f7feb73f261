using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Cluster.Data;
using Cluster.Learning;
using Cluster.Locks.Protocol;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Security;
using Cluster.Silo.Messaging;
using Cluster.Streams;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Silo.Security;

/// <summary>Checks client calls against the <see cref="AccessRules"/>. Grains, and programs that host a silo, are unrestricted.</summary>
internal sealed class AccessFilter(AccessRules rules, TlsCredentials credentials, IOptions<ClusterOptions> cluster, TimeProvider time)
    : IIncomingGrainCallFilter
{
    private const int MaxTickets = 10_000;

    private readonly ConcurrentDictionary<string, (string? Program, DateTimeOffset End)> _tickets = new(StringComparer.Ordinal);

    public Task Invoke(IIncomingGrainCallContext context)
    {
        var isOfClient = ProtocolFilter.IsFromClient(context);
        if ((!isOfClient && WriteRules.Caller is null) || GuardedCall.Find(context.InterfaceName, context.MethodName) is not { } call)
            return context.Invoke();

        // A saga's step, for example, does not inherit the limits of the program that started the saga.
        WriteRules.Caller = null;
        return !isOfClient ? context.Invoke()
            : call.ReadAreas is null ? InvokeGuardedAsync(context, call)
            : InvokeReadAsync(context, call);
    }

    private async Task InvokeReadAsync(IIncomingGrainCallContext context, GuardedCall call)
    {
        if (Identify() is not { } program || rules.Refuse(program, call, null) is not { } refusal)
        {
            await context.Invoke().ConfigureAwait(true);
            return;
        }

        if (!call.IsRedacted)
            throw new AccessDeniedException(refusal);

        if (context.Request.GetArgument(0) is JobFilter filter && context.Request.GetArgument(1) is int limit)
        {
            context.Request.SetArgument(1, Redaction.MaxJobs);
            await context.Invoke().ConfigureAwait(true);
            context.Result = Redaction.Of((JobList)context.Result!, filter.Text, limit);
            return;
        }

        await context.Invoke().ConfigureAwait(true);
        if (context.Result is { } reply)
        {
            context.Result = reply switch
            {
                JobStatus job => Redaction.Of(job),
                StreamStatus stream => Redaction.Of(stream),
                IReadOnlyList<TrainingStatus> trainings => trainings.Select(Redaction.Of).ToArray(),
                ModelDescription model => Redaction.Of(model),
                _ => throw new AccessDeniedException(refusal),
            };
        }
    }

    private async Task InvokeGuardedAsync(IIncomingGrainCallContext context, GuardedCall call)
    {
        if (context.Request.GetArgumentCount() > 0 && context.Request.GetArgument(0) is RegisterOp[] ops)
        {
            await InvokeRegistersAsync(context, call, ops).ConfigureAwait(true);
            return;
        }

        var program = Identify();
        var name = context.Request.GetArgumentCount() > 0 && context.Request.GetArgument(0) is LockKey key ? key.Name : null;
        WriteRules.Caller = program;
        if (program is not null && call.Area != GuardedCall.WriteFile.Area && rules.Refuse(program, call, name) is { } refusal)
            throw new AccessDeniedException(refusal);

        // Audit trails record the name from the program's certificate, whatever name it claims.
        if (program is not null && name is not null)
            context.Request.SetArgument(1, NameOf(program, context.Request.GetArgument(1) as string));
        else if (program is not null && context.Request.GetArgument(0) is SagaOrder order)
            context.Request.SetArgument(0, order with { By = NameOf(program, order.By) });
        else if (program is not null && context.Request.GetArgument(0) is SagaSignal signal)
            context.Request.SetArgument(0, signal with { By = NameOf(program, signal.By) });

        await context.Invoke().ConfigureAwait(true);
    }

    /// <summary>Rejects the denied writes individually, and passes the other operations of the batch through.</summary>
    private async Task InvokeRegistersAsync(IIncomingGrainCallContext context, GuardedCall call, RegisterOp[] ops)
    {
        // Settling or forgetting a promise needs no permission, because making the promise was already checked.
        var refusals = Array.Exists(ops, IsChange) ? Refuse(call, ops) : [];
        if (Array.TrueForAll(refusals, refusal => refusal is null))
        {
            await context.Invoke().ConfigureAwait(true);
            return;
        }

        context.Request.SetArgument(0, ops.Where((_, i) => refusals[i] is null).ToArray());
        await context.Invoke().ConfigureAwait(true);
        var reply = (RegisterBatchReply)context.Result!;
        var others = new Queue<RegisterReply>(reply.Replies);
        var replies = Array.ConvertAll(refusals, refusal => refusal is null ? others.Dequeue() : RegisterReply.Denied(refusal));
        context.Result = reply with { Replies = replies };
    }

    /// <summary>Returns the reason for denying each operation, or null where it is allowed.</summary>
    private string?[] Refuse(GuardedCall call, RegisterOp[] ops)
    {
        try
        {
            var program = Identify();
            return Array.ConvertAll(ops, op => program is not null && IsChange(op) ? rules.Refuse(program, call, op.Name) : null);
        }
        catch (AccessDeniedException invalidTicket)
        {
            // The client would treat an exception as a lost silo, and retry until it times out.
            return Array.ConvertAll(ops, op => IsChange(op) ? invalidTicket.Message : null);
        }
    }

    private static bool IsChange(RegisterOp op) =>
        op.Kind is RegisterOpKind.Write or RegisterOpKind.CompareAndSet or RegisterOpKind.Promise && !ReservedNames.Has(op.Name);

    private static string NameOf(string program, string? claimed) =>
        string.IsNullOrWhiteSpace(claimed) || claimed == program ? program : $"{program}, for {claimed}";

    /// <summary>Returns the program named in the current call's ticket, or null for a silo certificate, which is unrestricted.</summary>
    private string? Identify()
    {
        var ticket = RequestContext.Get(Ticket.Key) as string;

        // The grain's own calls must not carry the client's ticket.
        RequestContext.Remove(Ticket.Key);
        return Identify(ticket);
    }

    internal string? Identify(string? ticket)
    {
        var now = time.GetUtcNow();
        if (ticket is null)
        {
            throw new TicketMissingException(
                $"The silos have rules for programs ({AccessRules.SectionName}), and this program did not identify itself: "
                + $"it has no {TlsSettings.SectionName}.");
        }

        if (_tickets.TryGetValue(ticket, out var known) && known.End > now)
            return known.Program;

        var (owner, end, fault) = Ticket.Read(ticket, credentials.Current, cluster.Value.ClusterId, now);
        if (owner is null)
            throw new AccessDeniedException($"The ticket that the call carried is not valid. {fault}");

        var program = TlsCertificate.IsForSilo(owner, credentials.Settings.SiloName)
            ? null
            : owner.GetNameInfo(X509NameType.DnsName, forIssuer: false);
        if (_tickets.Count >= MaxTickets)
            _tickets.Clear();

        _tickets[ticket] = (program, end);
        return program;
    }
}

internal static class AccessServices
{
    /// <summary>Requires tickets from clients if <c>Cluster:Access</c> has rules. Invalid rules are reported at silo startup.</summary>
    public static void AddAccessRules(this ISiloBuilder silo, bool hasTls)
    {
        if (!silo.Configuration.GetSection(AccessRules.SectionName).GetChildren().Any())
            return;

        silo.Services.AddSingleton<IConfigurationValidator>(new Validator(silo.Configuration, hasTls));
        if (hasTls)
        {
            silo.Services.AddSingleton(_ => AccessRules.From(silo.Configuration)!);
            silo.AddIncomingGrainCallFilter<AccessFilter>();
        }
    }

    private sealed class Validator(IConfiguration configuration, bool hasTls) : IConfigurationValidator
    {
        public void ValidateConfiguration()
        {
            if (configuration[$"{TlsSettings.SectionName}:{nameof(TlsSettings.Secret)}"] is { Length: > 0 })
            {
                throw new ClusterException(
                    $"{AccessRules.SectionName} cannot be enforced, because a program with {TlsSettings.SectionName}:Secret can take any "
                    + "name. Give each program a certificate instead: see 'cluster certificates'.");
            }

            if (!hasTls)
            {
                throw new ClusterException(
                    $"{AccessRules.SectionName} has rules for programs, which are known by their certificates: "
                    + $"set {TlsSettings.SectionName}, too.");
            }

            _ = AccessRules.From(configuration);
        }
    }
}
