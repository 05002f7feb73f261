using System.Text.Json;
using Cluster.Data.Uploads;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cluster.Silo.Data.Uploads;

/// <summary>
/// Uploaded builds in grain storage: an index that all silos change by its ETag, and a row for each piece of a file. The index names a
/// file before its first piece is written and until its last is deleted, so a crash leaves no row that a sweep cannot find.
/// </summary>
internal sealed class BuildStore(IServiceProvider services, TimeProvider time)
{
    /// <summary>
    /// How long a build is kept after its last use. It also covers the time from a use until its job or stream is stored.
    /// </summary>
    public static readonly TimeSpan Grace = TimeSpan.FromDays(1);

    private const string PieceState = "build-piece";

    /// <summary>The minimum interval between updates of a build's last-use time.</summary>
    private static readonly TimeSpan UseStep = TimeSpan.FromMinutes(10);

    /// <summary>Resolved lazily, so that a silo without storage reaches the startup check that explains the problem.</summary>
    private IGrainStorage Storage => services.GetRequiredKeyedService<IGrainStorage>("Default");

    private JsonRow IndexRow => new(Storage, "builds", GrainId.Create(Builds.GrainName, "index"));

    /// <inheritdoc cref="IUploadGrain.BeginAsync"/>
    public async Task<Dictionary<string, int>> BeginAsync(BuildFile[] files, int largestPiece)
    {
        if (files.Length == 0 || largestPiece < 1024 || files.Any(file => file.Length <= 0)
            || files.Sum(file => (long)file.Length) > Builds.MaxBytes)
        {
            throw new ArgumentException($"A build has 1 byte to {Builds.MaxBytes >> 20} MiB, in pieces of at least 1 KiB.");
        }

        var name = Builds.NameOf(files);
        var changed = await ChangeAsync(index =>
        {
            index.Builds.TryAdd(name, new StoredBuild(files, time.GetUtcNow()));
            Use(index, name);
            foreach (var file in files)
            {
                if (index.Files.GetValueOrDefault(file.Hash) is { IsWhole: false } begun
                    && (begun.PieceBytes > largestPiece || begun.Length != file.Length))
                {
                    index.Drop(file.Hash);
                }

                index.Files.TryAdd(file.Hash, new StoredFile(Guid.NewGuid(), file.Length, largestPiece, IsWhole: false));
            }
        });
        return files.Select(file => file.Hash).Distinct().Where(hash => !changed.Files[hash].IsWhole)
            .ToDictionary(hash => hash, hash => changed.Files[hash].PieceBytes);
    }

    /// <inheritdoc cref="IUploadGrain.WriteAsync"/>
    public async Task WriteAsync(string hash, int piece, byte[] content)
    {
        var file = (await ReadIndexAsync()).Files.GetValueOrDefault(hash);
        if (file is { IsWhole: true })
            return;

        if (file is null || piece < 0 || piece >= file.Pieces || content.Length != file.LengthOf(piece))
            throw new ClusterException($"Piece {piece} of {hash} belongs to no upload that has begun. Start the program again.");

        while (true)
        {
            var state = await ReadPieceAsync(file, piece);
            if (content.AsSpan().SequenceEqual(state.State?.Content))
                return;

            try
            {
                state.State = new StoredPiece { Content = content };
                await Storage.WriteStateAsync(PieceState, file.IdOf(piece), state);
                return;
            }
            catch (InconsistentStateException)
            {
                // Another client uploads the same file.
            }
        }
    }

    /// <inheritdoc cref="IUploadGrain.VerifyAsync"/>
    public async Task<bool> VerifyAsync(string hash) =>
        (await ReadIndexAsync()).Files.GetValueOrDefault(hash) is { } file && await ReadVerifiedAsync(hash, file) is not null;

    /// <summary>Keeps a build from being deleted. Call it before storing a job or stream that names the assembly.</summary>
    public Task UseAsync(string? assembly) => Builds.IsName(assembly) ? ChangeAsync(index => Use(index, assembly)) : Task.CompletedTask;

    /// <summary>The files of a build, or null if it is not stored.</summary>
    public async Task<BuildFile[]?> FindAsync(string name) => (await ReadIndexAsync()).Builds.GetValueOrDefault(name)?.Files;

    /// <summary>The files of a build, and their contents unless <paramref name="isOwn"/> holds for all of them.</summary>
    /// <exception cref="JobCodeException">The build is not stored, or is damaged.</exception>
    public async Task<UploadedBuild> ReadAsync(string name, Func<BuildFile, bool> isOwn)
    {
        const string Remedy = "Start the job or stream again from its program, which uploads it.";
        var index = await ReadIndexAsync();
        if (index.Builds.GetValueOrDefault(name)?.Files is not { } files || Builds.NameOf(files) != name)
        {
            throw new JobCodeException(
                nameof(JobSpec.Assembly), $"The assembly {name} is not stored: silos delete an upload a day after its last use. {Remedy}");
        }

        if (files.All(isOwn))
            return new UploadedBuild(files[0].Name, null);

        var contents = new Dictionary<string, byte[]>(StringComparer.OrdinalIgnoreCase);
        foreach (var file in files)
        {
            contents[file.Name] = await ReadVerifiedAsync(file.Hash, index.Files[file.Hash]) ?? throw new JobCodeException(
                nameof(JobSpec.Assembly), $"The assembly {file.Name} is incomplete or damaged in grain storage. {Remedy}");
        }

        return new UploadedBuild(files[0].Name, contents);
    }

    /// <summary>Deletes the builds that had no use for <see cref="Grace"/>, and the files that no other build has.</summary>
    /// <param name="listUsed">Lists the assemblies of the jobs and streams that are stored.</param>
    public async Task SweepAsync(Func<Task<IReadOnlyCollection<string?>>> listUsed)
    {
        // Read the index before listing the users. A use that the list misses then changes the build's timestamp, which protects it.
        var found = await ReadIndexAsync();
        var idle = found.Builds.Where(build => time.GetUtcNow() - build.Value.UsedAt > Grace).ToList();
        if (idle.Count > 0)
        {
            var used = await listUsed();
            found = await ChangeAsync(index =>
            {
                foreach (var (name, build) in idle)
                {
                    if (used.Contains(name))
                        Use(index, name);
                    else if (index.Builds.GetValueOrDefault(name)?.UsedAt == build.UsedAt)
                        index.Builds.Remove(name);
                }

                var needed = index.Builds.Values.SelectMany(build => build.Files).Select(file => file.Hash);
                index.Files.Keys.Except(needed).ToList().ForEach(index.Drop);
            });
        }

        foreach (var file in found.Dropped)
        {
            for (var piece = 0; piece < file.Pieces; piece++)
            {
                if (await ReadPieceAsync(file, piece) is { RecordExists: true } state)
                    await Storage.ClearStateAsync(PieceState, file.IdOf(piece), state);
            }

            await ChangeAsync(index => index.Dropped.Remove(file));
        }
    }

    private static BuildIndex Parse(string? json) => json is null ? new([], [], []) : JsonSerializer.Deserialize<BuildIndex>(json)!;

    private void Use(BuildIndex index, string name)
    {
        if (index.Builds.TryGetValue(name, out var build) && time.GetUtcNow() - build.UsedAt > UseStep)
            index.Builds[name] = build with { UsedAt = time.GetUtcNow() };
    }

    /// <summary>The content of a file, or null if it has another hash. The index records which, so that a client repairs damage.</summary>
    private async Task<byte[]?> ReadVerifiedAsync(string hash, StoredFile file)
    {
        using var pieces = new MemoryStream(file.Length);
        for (var piece = 0; piece < file.Pieces; piece++)
            pieces.Write((await ReadPieceAsync(file, piece)).State?.Content);

        var content = pieces.ToArray();
        var isWhole = BuildFile.HashOf(content) == hash;
        if (isWhole != file.IsWhole)
        {
            await ChangeAsync(index =>
            {
                if (index.Files.GetValueOrDefault(hash) == file)
                    index.Files[hash] = file with { IsWhole = isWhole };
            });
        }

        return isWhole ? content : null;
    }

    private async Task<GrainState<StoredPiece>> ReadPieceAsync(StoredFile file, int piece)
    {
        var state = new GrainState<StoredPiece>(new StoredPiece());
        await Storage.ReadStateAsync(PieceState, file.IdOf(piece), state);
        return state;
    }

    private async Task<BuildIndex> ReadIndexAsync() => Parse((await IndexRow.ReadAsync()).Json);

    private async Task<BuildIndex> ChangeAsync(Action<BuildIndex> change)
    {
        while (true)
        {
            var (json, eTag) = await IndexRow.ReadAsync();
            var index = Parse(json);
            json ??= JsonSerializer.Serialize(index);
            change(index);
            try
            {
                if (JsonSerializer.Serialize(index) is var changed && changed != json)
                    await IndexRow.WriteAsync(changed, eTag);

                return index;
            }
            catch (InconsistentStateException)
            {
                // Another silo changed the index. Reread it and reapply the change.
            }
        }
    }

    /// <param name="Builds">By their names.</param>
    /// <param name="Files">By their hashes.</param>
    /// <param name="Dropped">Files whose pieces are still to be deleted.</param>
    private sealed record BuildIndex(Dictionary<string, StoredBuild> Builds, Dictionary<string, StoredFile> Files, List<StoredFile> Dropped)
    {
        public void Drop(string hash)
        {
            Dropped.Add(Files[hash]);
            Files.Remove(hash);
        }
    }

    private sealed record StoredBuild(BuildFile[] Files, DateTimeOffset UsedAt);

    /// <summary>
    /// Pieces are stored under <c>Id</c>, not the hash, so a file that is uploaded again shares no row with its deletion.
    /// </summary>
    private sealed record StoredFile(Guid Id, int Length, int PieceBytes, bool IsWhole)
    {
        internal int Pieces => ((Length - 1) / PieceBytes) + 1;

        public int LengthOf(int piece) => Math.Min(PieceBytes, Length - (piece * PieceBytes));

        public GrainId IdOf(int piece) => GrainId.Create(Builds.GrainName, $"{Id:N}/{piece}");
    }
}

/// <summary>A piece of a file as it is stored.</summary>
[GenerateSerializer, Alias("Cluster.Data.StoredPiece")]
internal sealed class StoredPiece
{
    [Id(0)]
    public byte[] Content { get; set; } = [];
}
