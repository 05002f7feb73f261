using System.Text.Json;
using Cluster.Learning.Protocol;
using Cluster.Silo.Storage;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cluster.Learning.Serving;

/// <summary>The list of published models, with the locations of their files.</summary>
[GrainType("modelcatalog")]
internal sealed partial class ModelCatalogGrain(
    [PersistentState("models", "Default")] IPersistentState<StoredDocument> storage, TimeProvider time, ILogger<ModelCatalogGrain> logger)
        : Grain, IModelCatalogGrain
{
    /// <summary>An upload that is still unpublished after this long counts as abandoned.</summary>
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromDays(1);

    private CatalogRecord _catalog = new();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        Read();
        return Task.CompletedTask;
    }

    public async Task BeginAsync(ModelUpload upload, CancellationToken cancellationToken)
    {
        await ChangeAsync(
            catalog => catalog with
            {
                Unpublished =
                    [.. catalog.Unpublished.Where(other => other.File.Id != upload.Id), new UnpublishedFile(upload, time.GetUtcNow())],
            },
            cancellationToken);
        var abandoned = _catalog.Unpublished.Where(file => time.GetUtcNow() - file.Begun > UploadTimeout).ToList();
        if (abandoned.Count > 0)
            await DeleteFilesAsync([.. abandoned.Select(file => file.File)], cancellationToken);
    }

    public async Task<PublishedModel> PublishAsync(string name, ModelUpload upload, string? ifMatch, CancellationToken cancellationToken)
    {
        // A retry of a call that has already succeeded.
        if (_catalog.Find(name) is { } known && known.Versions.Any(version => version.File.Id == upload.Id))
            return known.ToPublished();

        ModelDescription description;
        try
        {
            _catalog.ThrowIfChanged(name, ifMatch);
            description = await GrainFactory.GetGrain<IModelServerGrain>(name).CheckAsync(upload, cancellationToken);
        }
        catch (Exception e) when (e is LearningFailedException or StateChangedException)
        {
            await DeleteFilesAsync([upload], cancellationToken);
            throw;
        }

        var origin = await CompareAsync(name, ModelOrigins.Of(description, upload), cancellationToken);
        await ChangeAsync(
            catalog =>
            {
                catalog.ThrowIfChanged(name, ifMatch);
                var model = catalog.Find(name) ?? new CatalogModel(name, 0, 0, []);
                var number = model.LastNumber + 1;
                var version = new CatalogVersion(number, description.Kind, time.GetUtcNow(), upload, origin);
                return catalog.With(model with { Current = number, LastNumber = number, Versions = [.. model.Versions, version] }) with
                {
                    Unpublished = [.. catalog.Unpublished.Where(file => file.File.Id != upload.Id)],
                };
            },
            cancellationToken);
        return _catalog.Get(name).ToPublished();
    }

    public Task<IReadOnlyList<PublishedModel>> ListAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<PublishedModel>>([.. _catalog.Models.Select(model => model.ToPublished())]);

    public Task<ServedVersion> FindAsync(string name, CancellationToken cancellationToken)
    {
        var model = _catalog.Get(name);
        return Task.FromResult(new ServedVersion(model.Current, model.Get(model.Current).File));
    }

    public Task<ModelUpload> FindFileAsync(string name, int version, CancellationToken cancellationToken) =>
        Task.FromResult(_catalog.Get(name).Get(version).File);

    public async Task<PublishedModel> UseVersionAsync(string name, int version, string? ifMatch, CancellationToken cancellationToken)
    {
        await ChangeAsync(
            catalog =>
            {
                // A client repeats a call whose reply is late. The repetition changes nothing, and must succeed.
                var model = catalog.Get(name);
                catalog.ThrowIfChanged(name, model.Current == version ? null : ifMatch);
                return catalog.With(model with { Current = model.Get(version).Number });
            },
            cancellationToken);
        return _catalog.Get(name).ToPublished();
    }

    public async Task DeleteAsync(string name, string? ifMatch, CancellationToken cancellationToken)
    {
        if (_catalog.Find(name) is not { } model)
            return;
        // Mark the files as unpublished first, so that they are deleted later if this silo fails.
        await ChangeAsync(
            catalog =>
            {
                catalog.ThrowIfChanged(name, catalog.Find(name) is null ? null : ifMatch);
                return catalog with
                {
                    Models = [.. catalog.Models.Where(other => other.Name != name)],
                    Unpublished = [.. catalog.Unpublished, .. model.Versions.Select(one => new UnpublishedFile(one.File, one.Published))],
                };
            },
            cancellationToken);
        await DeleteFilesAsync([.. model.Versions.Select(version => version.File)], cancellationToken);
    }

    private async Task<ModelOrigin> CompareAsync(string name, ModelOrigin origin, CancellationToken cancellationToken)
    {
        if (_catalog.Find(name) is not { } model)
            return origin;

        var (served, server) = (model.Get(model.Current), GrainFactory.GetGrain<IModelServerGrain>(name));
        try
        {
            var before = served.Origin ?? ModelOrigins.Of(await server.CheckAsync(served.File, cancellationToken), served.File);
            return origin with { Warnings = ModelOrigins.Changes(served.Number, before, origin).ToArray() };
        }
        catch (LearningFailedException)
        {
            return origin with { Warnings = (string[])[$"Version {served.Number} cannot be loaded, so its inputs were not compared."] };
        }
    }

    private async Task DeleteFilesAsync(IReadOnlyList<ModelUpload> files, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var file in files)
            {
                for (var piece = 0; piece < file.Pieces; piece++)
                    await GrainFactory.GetGrain<IModelPieceGrain>(file.KeyOf(piece)).DeleteAsync(cancellationToken);
            }
            await ChangeAsync(
                catalog =>
                    catalog with { Unpublished = [.. catalog.Unpublished.Where(other => files.All(file => file.Id != other.File.Id))] },
                cancellationToken);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The call need not fail: a later upload retries the deletion once the files count as abandoned.
            DeletionFailed(logger, e);
        }
    }

    // After a conflict with another activation, rereads the state and reapplies the change.
    private async Task ChangeAsync(Func<CatalogRecord, CatalogRecord> change, CancellationToken cancellationToken)
    {
        while (true)
        {
            var changed = change(_catalog);
            try
            {
                storage.State.Json = JsonSerializer.Serialize(changed);
                await storage.WriteStateAsync(cancellationToken);
                _catalog = changed;
                return;
            }
            catch (InconsistentStateException)
            {
                await storage.ReadStateAsync(cancellationToken);
                Read();
            }
        }
    }

    private void Read() =>
        _catalog = storage.State.Json is { } json ? JsonSerializer.Deserialize<CatalogRecord>(json)! : new CatalogRecord();

    [LoggerMessage(1, LogLevel.Warning, "The files of a deleted model could not be deleted yet.")]
    private static partial void DeletionFailed(ILogger logger, Exception failure);
}

/// <summary>All published models, in the order of their names.</summary>
internal sealed record CatalogRecord
{
    public IReadOnlyList<CatalogModel> Models { get; init; } = [];

    /// <summary>Files that are being stored or deleted.</summary>
    public IReadOnlyList<UnpublishedFile> Unpublished { get; init; } = [];

    public CatalogModel? Find(string name) => Models.FirstOrDefault(model => model.Name == name);

    public CatalogModel Get(string name) => Find(name) ?? throw new ModelNotFoundException(
        $"There is no model '{name}'. "
        + $"{(Models.Count == 0 ? "None is published yet." : $"The models are {string.Join(", ", Models.Select(model => model.Name))}.")}");

    public void ThrowIfChanged(string name, string? ifMatch) => ETags.Check(ifMatch, Find(name)?.ToPublished().ETag, $"model {name}");

    public CatalogRecord With(CatalogModel changed) =>
        this with
        {
            Models =
                [.. Models.Where(model => model.Name != changed.Name).Append(changed).OrderBy(model => model.Name, StringComparer.Ordinal)],
        };
}

/// <summary>A model in the catalog.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Current">The version being served.</param>
/// <param name="LastNumber">The last version number assigned.</param>
/// <param name="Versions">The versions, the oldest first.</param>
internal sealed record CatalogModel(string Name, int Current, int LastNumber, IReadOnlyList<CatalogVersion> Versions)
{
    public CatalogVersion Get(int number) => Versions.FirstOrDefault(version => version.Number == number)
        ?? throw new ModelNotFoundException(
            $"The model '{Name}' has no version {number}. Its versions are {string.Join(", ", Versions.Select(other => other.Number))}.");

    public PublishedModel ToPublished() => new(
        Name,
        Current,
        [.. Versions.Select(one => new ModelVersion(one.Number, one.Kind, one.Published, one.File.Bytes) { Origin = one.Origin })]);
}

/// <summary>A version in the catalog.</summary>
internal sealed record CatalogVersion(int Number, string Kind, DateTimeOffset Published, ModelUpload File, ModelOrigin? Origin = null);

/// <summary>A file that belongs to no version.</summary>
internal sealed record UnpublishedFile(ModelUpload File, DateTimeOffset Begun);
