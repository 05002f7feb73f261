using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;

namespace Cluster.Security;

/// <summary>Attaches this program's ticket to guarded calls, once a silo has requested it. Silos without access rules never do.</summary>
internal sealed class TicketFilter(TlsCredentials credentials, IOptions<ClusterOptions> cluster, TimeProvider time)
    : IOutgoingGrainCallFilter
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private volatile Issued? _ticket;

    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        if (GuardedCall.Find(context.InterfaceName, context.MethodName) is null)
        {
            await context.Invoke().ConfigureAwait(false);
            return;
        }

        if (_ticket is null)
        {
            try
            {
                await context.Invoke().ConfigureAwait(false);
                return;
            }
            catch (TicketMissingException)
            {
                // The silo rejected the call before running it, so a retry is safe.
            }
        }

        RequestContext.Set(Ticket.Key, Current());
        await context.Invoke().ConfigureAwait(false);
    }

    private string Current()
    {
        var now = time.GetUtcNow();
        lock (_gate)
        {
            var certificate = credentials.Current;
            if (_ticket is not { } ticket || ticket.Certificate != certificate || ticket.End - now < Lifetime / 2)
            {
                _ticket = ticket = new Issued(
                    certificate, now + Lifetime, Ticket.Sign(certificate, cluster.Value.ClusterId, now + Lifetime));
            }

            return ticket.Text;
        }
    }

    private sealed record Issued(TlsCertificate Certificate, DateTimeOffset End, string Text);
}
