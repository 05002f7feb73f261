using Cluster.Data.Uploads;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Uploads;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Storage;

namespace Cluster.Tests.Data.Uploads;

public sealed class BuildStoreTests : IDisposable
{
    private const int Piece = 1024;
    private readonly FakeTimeProvider _time = new();
    private readonly Rows _rows = new();
    private readonly ServiceProvider _services;
    private readonly BuildStore _store;

    public BuildStoreTests()
    {
        _services = new ServiceCollection().AddKeyedSingleton<IGrainStorage>("Default", _rows).BuildServiceProvider();
        _store = new BuildStore(_services, _time);
    }

    public void Dispose() => _services.Dispose();

    [Fact]
    public async Task Sweep_DeletesIdleBuilds_ButNoFileOfAUsedOrRecentOne()
    {
        var (used, idle) = (await UploadAsync(1, 9), await UploadAsync(2, 9));
        Assert.Equal(9, _rows.Pieces.Count);
        _time.Advance(BuildStore.Grace * 2);
        var recent = await UploadAsync(3);

        await SweepAsync(used);

        await Task.WhenAll(ReadAsync(used), ReadAsync(recent));
        Assert.Contains("is not stored", (await Assert.ThrowsAsync<JobCodeException>(() => ReadAsync(idle))).Message);
        Assert.Equal(9, _rows.Pieces.Count);
        _time.Advance(BuildStore.Grace * 2);
        await SweepAsync();
        Assert.Empty(_rows.Pieces);
    }

    [Fact]
    public async Task Build_ThatIsUsedWhileASweepListsTheUsers_Stays()
    {
        var build = await UploadAsync(1);
        _time.Advance(BuildStore.Grace * 2);

        await _store.SweepAsync(async () =>
        {
            await _store.UseAsync(build);
            return [];
        });

        await ReadAsync(build);
    }

    [Fact]
    public async Task Build_ThatIsUploadedAgainWhileItsPiecesAreDeleted_IsWhole()
    {
        var build = await UploadAsync(1);
        _time.Advance(BuildStore.Grace * 2);
        _rows.BeforeClear = () =>
        {
            _rows.BeforeClear = null;
            return UploadAsync(1);
        };

        await SweepAsync();

        await ReadAsync(build);
        Assert.Equal(3, _rows.Pieces.Count);
    }

    [Fact]
    public async Task Upload_ThatBrokeOff_IsNeverLoaded_AndIsFinishedOrDeleted()
    {
        foreach (var file in (BuildFile[])[FileOf(1), FileOf(2)])
        {
            await _store.BeginAsync([file], 2 * Piece);
            await _store.WriteAsync(file.Hash, 0, new byte[2 * Piece]);
            Assert.False(await _store.VerifyAsync(file.Hash));
            Assert.Contains("incomplete", (await Assert.ThrowsAsync<JobCodeException>(() => ReadAsync(Builds.NameOf([file])))).Message);
        }

        var finished = await UploadAsync(1);
        _time.Advance(BuildStore.Grace * 2);
        _rows.BeforeClear = () => throw new IOException("The silo was killed.");
        await Assert.ThrowsAsync<IOException>(() => SweepAsync(finished));
        _rows.BeforeClear = null;
        await SweepAsync(finished);

        await ReadAsync(finished);
        Assert.Equal(3, _rows.Pieces.Count);
    }

    [Fact]
    public async Task File_DamagedInStorage_IsNotLoaded_AndTheNextUploadRepairsIt()
    {
        var build = await UploadAsync(1);
        Assert.Empty(await _store.BeginAsync([FileOf(1)], Piece));
        _rows.Pieces[1].Content[5]++;

        Assert.Contains("damaged", (await Assert.ThrowsAsync<JobCodeException>(() => ReadAsync(build))).Message);

        await ReadAsync(await UploadAsync(1));
    }

    [Fact]
    public async Task Piece_ForAWholeFile_ChangesNothing_AndForNoFileIsRefused()
    {
        var build = await UploadAsync(1);
        await _store.BeginAsync([FileOf(2)], Piece);

        await _store.WriteAsync(FileOf(1).Hash, 0, new byte[Piece]);
        await Assert.ThrowsAsync<ClusterException>(() => _store.WriteAsync(FileOf(2).Hash, 3, new byte[Piece]));
        await Assert.ThrowsAsync<ClusterException>(() => _store.WriteAsync(FileOf(3).Hash, 0, new byte[Piece]));

        await ReadAsync(build);
    }

    /// <summary>Returns content that is two and a half pieces long.</summary>
    private static byte[] ContentOf(byte file) => [.. Enumerable.Repeat(file, Piece * 5 / 2)];

    private static BuildFile FileOf(byte file) => new($"File{file}", Guid.Empty, BuildFile.HashOf(ContentOf(file)), ContentOf(file).Length);

    private async Task<string> UploadAsync(params byte[] numbers)
    {
        var files = Array.ConvertAll(numbers, FileOf);
        foreach (var (hash, size) in await _store.BeginAsync(files, Piece))
        {
            foreach (var (piece, content) in ContentOf(numbers.First(number => FileOf(number).Hash == hash)).Chunk(size).Index())
                await _store.WriteAsync(hash, piece, content);
            Assert.True(await _store.VerifyAsync(hash));
        }

        return Builds.NameOf(files);
    }

    private Task<UploadedBuild> ReadAsync(string build) => _store.ReadAsync(build, _ => false);

    private Task SweepAsync(params string[] used) => _store.SweepAsync(() => Task.FromResult<IReadOnlyCollection<string?>>(used));

    private sealed class Rows : IGrainStorage
    {
        private readonly Dictionary<GrainId, (object? State, string? ETag)> _rows = [];

        public Func<Task>? BeforeClear { get; set; }

        public List<StoredPiece> Pieces => [.. _rows.Values.Select(row => row.State).OfType<StoredPiece>()];

        public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            grainState.RecordExists = _rows.TryGetValue(grainId, out var row);
            (grainState.State, grainState.ETag) = ((T)row.State!, row.ETag);
            return Task.CompletedTask;
        }

        public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            Assert.Equal(_rows.GetValueOrDefault(grainId).ETag, grainState.ETag);
            _rows[grainId] = (grainState.State, grainState.ETag = Guid.NewGuid().ToString());
            return Task.CompletedTask;
        }

        public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
        {
            await (BeforeClear?.Invoke() ?? Task.CompletedTask);
            _rows.Remove(grainId);
        }
    }
}
