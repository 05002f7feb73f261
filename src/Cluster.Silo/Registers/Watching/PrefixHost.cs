using Cluster.Registers.Protocol;
using Cluster.Silo.Membership;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace Cluster.Silo.Registers.Watching;

/// <summary>A silo's <see cref="PrefixFeeds"/>, as other silos reach them.</summary>
[Alias("Cluster.Registers.IPrefixHost")]
internal interface IPrefixHost : IGrainService
{
    /// <inheritdoc cref="PrefixFeeds.AnswerAsync"/>
    [Alias("Answer"), ResponseTimeout("00:00:10")]
    Task<PrefixNews> AnswerAsync(PrefixQuestion question);
}

/// <summary>Leaves its scheduler at once: a listing looks at many names.</summary>
[Reentrant]
internal sealed class PrefixHost(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, PrefixFeeds feeds)
    : GrainService(id, silo, loggers), IPrefixHost
{
    public Task<PrefixNews> AnswerAsync(PrefixQuestion question) => Task.Run(() => feeds.AnswerAsync(question));
}

/// <summary>Passes watchers' questions on to silos by their names.</summary>
internal sealed class PrefixHosts(IServiceProvider services, SiloWatch silos) : GrainServiceClient<IPrefixHost>(services)
{
    public async Task<PrefixReply> AskAsync(string silo, PrefixQuestion question)
    {
        // Around a restart the former incarnation may still be listed.
        var active = silos.Active.ToList();
        var asked = active.Where(member => member.Name == silo).MaxBy(member => member.SiloAddress.Generation);
        var news = asked is null ? null : await GetGrainService(asked.SiloAddress).AnswerAsync(question);
        return new PrefixReply([.. active.Select(member => member.Name).Distinct()], news);
    }
}
