using Cluster.Data.Uploads;
using Cluster.Messaging.Hosting;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace Cluster.Silo.Data.Uploads;

/// <inheritdoc cref="IUploadGrain"/>
[StatelessWorker(1), Reentrant]
[GrainType(Builds.GrainName)]
internal sealed class UploadGrain(
    SiloUploads uploads,
    BuildStore store,
    SiloCalls<IPartitionHost> hosts,
    ILocalSiloDetails local,
    IClusterManifestProvider manifest,
    ILogger<UploadGrain> logger) : Grain, IUploadGrain
{
    /// <summary>Small enough for a client to send again when an attempt takes too long.</summary>
    private const int LargestPiece = 1 << 20;

    private BuildStore Store => uploads.Refusal is { } refusal ? throw new AccessDeniedException(refusal) : store;

    public async Task<UploadTerms> OfferAsync(PackageAssembly[] packages, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(manifest.Current.Silos.Keys.Where(silo => !silo.Equals(local.SiloAddress))
            .Select(silo => AskAsync(silo, packages)).Prepend(Task.Run(() => uploads.Answer(packages))));
        return Array.Find(answers, answer => answer.Refusal is not null)
            ?? new UploadTerms(null, [.. answers.SelectMany(answer => answer.Lacking).Distinct()]);
    }

    public Task<Dictionary<string, int>> BeginAsync(BuildFile[] files, int largestPiece, CancellationToken cancellationToken)
    {
        var limit = Math.Min(LargestPiece, ServiceProvider.GetService<MessageLimit>()?.PieceBytes ?? LargestPiece);
        return Task.Run(() => Store.BeginAsync(files, Math.Min(largestPiece, limit)), cancellationToken);
    }

    public Task WriteAsync(string hash, int piece, byte[] content, CancellationToken cancellationToken) =>
        Task.Run(() => Store.WriteAsync(hash, piece, content), cancellationToken);

    public Task<bool> VerifyAsync(string hash, CancellationToken cancellationToken) =>
        Task.Run(() => Store.VerifyAsync(hash), cancellationToken);

    private async Task<UploadTerms> AskAsync(SiloAddress silo, PackageAssembly[] packages)
    {
        try
        {
            return await hosts.At(silo.ToParsableString()).OfferAsync(packages);
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
        {
            // A dying silo must not prevent jobs from starting. A live silo that cannot load the build reports that later.
            logger.OfferUnanswered(e, silo);
            return new UploadTerms(null, []);
        }
    }
}
