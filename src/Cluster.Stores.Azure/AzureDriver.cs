using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Azure;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Cluster.Silo.Stores;

namespace Cluster.Stores.Azure;

/// <summary>
/// A store in an Azure Blob container. An upload is a set of uncommitted blocks. Azure cannot abort one: it discards the blocks when the
/// blob is next written, or after 7 days.
/// </summary>
internal sealed class AzureDriver(StoreSettings settings) : IStoreDriver
{
    private const string Mark = "clusterupload";

    /// <summary>Two blocks with shorter hashed IDs could collide, and one would replace the other.</summary>
    private const int MinBlockIdBytes = 8;

    private readonly BlobContainerClient _container = Connect(settings);

    public static BlobContainerClient Connect(StoreSettings settings)
    {
        var (account, key) = (settings.Options.AccessKey, settings.Options.SecretKey);
        settings.Require(
            settings.Endpoint is not null || (account is { Length: > 0 } && account.All(char.IsAsciiLetterOrDigit)),
            " needs an Endpoint, or the name of the storage account as AccessKey.");
        settings.Require(settings.UsesPlatform || Base64.IsValid(key), ":SecretKey must be the storage account's key, in Base64.");
        var endpoint = settings.Endpoint ?? new Uri($"https://{account}.blob.core.windows.net");

        // Azurite refuses newer versions.
        var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2025_05_05) { Retry = { MaxRetries = 2 } };
        var service = settings.UsesPlatform
            ? new BlobServiceClient(endpoint, new DefaultAzureCredential(), options)
            : new BlobServiceClient(endpoint, new StorageSharedKeyCredential(account, key), options);
        return service.GetBlobContainerClient(settings.Bucket);
    }

    public IAsyncEnumerable<StoredFile> ListAsync(string prefix, bool recursive, CancellationToken cancellationToken) => _container
        .GetBlobsByHierarchyAsync(BlobTraits.Metadata, BlobStates.None, recursive ? null : "/", settings.Prefix + prefix, cancellationToken)
        .Where(item => item.IsPrefix || (item.Blob.Name != settings.Prefix && !IsFolder(item.Blob.Metadata)))
        .Select(item => item.Blob is { Name: var name, Properties: var blob }
            ? new StoredFile(name[settings.Prefix.Length..], blob.ContentLength!.Value, blob.LastModified!.Value, Version(blob.ETag!.Value))
            : StoredFile.Folder(item.Prefix[settings.Prefix.Length..]));

    public async Task<StoredFile?> FindAsync(string key, CancellationToken cancellationToken) =>
        await HeadAsync(key, cancellationToken).ConfigureAwait(false) is { } blob && !IsFolder(blob.Metadata)
            ? new StoredFile(key, blob.ContentLength, blob.LastModified, Version(blob.ETag))
            : null;

    public async Task<Stream?> OpenAsync(StoredFile file, long offset, long length, CancellationToken cancellationToken)
    {
        var options = new BlobDownloadOptions
        {
            Range = new HttpRange(offset, length),
            Conditions = new BlobRequestConditions { IfMatch = new ETag($"\"{file.Version}\"") },
        };
        try
        {
            return (await Blob(file.Key).DownloadStreamingAsync(options, cancellationToken).ConfigureAwait(false)).Value.Content;
        }
        catch (RequestFailedException e) when (e.Status is 412 or 416 || IsMissing(e))
        {
            return null;
        }
    }

    public async Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, bool overwrite, CancellationToken cancellationToken)
    {
        CheckNewName(key);
        var options = new BlobUploadOptions { Conditions = overwrite ? null : new BlobRequestConditions { IfNoneMatch = ETag.All } };
        try
        {
            await Blob(key).UploadAsync(new BinaryData(content).ToStream(), options, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (RequestFailedException e) when (!overwrite && e.ErrorCode is "BlobAlreadyExists" or "ConditionNotMet")
        {
            return false;
        }
    }

    public async Task DeleteAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            await Blob(key).DeleteIfExistsAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (RequestFailedException e) when (e.ErrorCode == "SnapshotsPresent")
        {
            // The first request omits this option, because folders in a hierarchical namespace reject it.
            await Blob(key).DeleteIfExistsAsync(DeleteSnapshotsOption.IncludeSnapshots, null, cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task DeleteEmptyFoldersAsync(string folder, CancellationToken cancellationToken)
    {
        if (!IsFolder((await HeadAsync(folder[..^1], cancellationToken).ConfigureAwait(false))?.Metadata))
            return;

        var names = await _container.GetBlobsAsync(BlobTraits.Metadata, BlobStates.None, settings.Prefix + folder, cancellationToken)
            .ToLookupAsync(blob => IsFolder(blob.Metadata), blob => blob.Name, cancellationToken: cancellationToken).ConfigureAwait(false);
        var empty = names[true].Append(settings.Prefix + folder[..^1])
            .Where(name => !names[false].Any(file => file.StartsWith($"{name}/", StringComparison.Ordinal)));
        try
        {
            foreach (var level in empty.GroupBy(name => name.AsSpan().Count('/')).OrderByDescending(level => level.Key))
            {
                await Parallel.ForEachAsync(level, cancellationToken, (name, token) =>
                    new ValueTask(_container.DeleteBlobIfExistsAsync(name, cancellationToken: token))).ConfigureAwait(false);
            }
        }
        catch (RequestFailedException e) when (e.ErrorCode is "DirectoryIsNotEmpty" or "OperationNotSupportedOnDirectory")
        {
            // A writer has added a file meanwhile, or the account deletes folders only through the Data Lake API.
        }
    }

    public Task<string> BeginAsync(string key, CancellationToken cancellationToken)
    {
        CheckNewName(key);
        return Task.FromResult(Guid.NewGuid().ToString("N"));
    }

    public async Task<string> PutPartAsync(
        string key, string uploadId, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var (blob, id) = (Blob(key), Encoding.ASCII.GetBytes($"{uploadId}{number:D16}"));
        try
        {
            return await StageAsync(id).ConfigureAwait(false);
        }
        catch (RequestFailedException e) when (e.ErrorCode == "InvalidBlobOrBlock")
        {
            // All block IDs of a blob must have the same length, and another tool has already staged or committed blocks.
            BlockList blocks = await blob.GetBlockListAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            var length = blocks.UncommittedBlocks.Concat(blocks.CommittedBlocks)
                .Select(block => Convert.FromBase64String(block.Name).Length).FirstOrDefault(id.Length);
            return length >= MinBlockIdBytes
                ? await StageAsync(SHA512.HashData(id)[..length]).ConfigureAwait(false)
                : throw new RequestFailedException(
                    e.Status,
                    "another tool left blocks with short IDs there. To discard them, upload an empty file over it and delete that file",
                    e);
        }

        async Task<string> StageAsync(byte[] bytes)
        {
            var block = Convert.ToBase64String(bytes);
            await blob.StageBlockAsync(block, new BinaryData(content).ToStream(), options: null, cancellationToken).ConfigureAwait(false);
            return block;
        }
    }

    public async Task<bool> CompleteAsync(string key, string uploadId, IReadOnlyList<string> tags, CancellationToken cancellationToken)
    {
        // Committing the blocks again would change the version.
        if (await HeadAsync(key, cancellationToken).ConfigureAwait(false) is { } blob
            && blob.Metadata.TryGetValue(Mark, out var mark) && mark == uploadId)
        {
            return true;
        }

        try
        {
            var options = new CommitBlockListOptions { Metadata = new Dictionary<string, string> { [Mark] = uploadId } };
            await Blob(key).CommitBlockListAsync(tags, options, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (RequestFailedException e) when (e.ErrorCode == "InvalidBlockList")
        {
            return false;
        }
    }

    public Task AbortAsync(string key, string uploadId, CancellationToken cancellationToken) => Task.CompletedTask;

    public Task<IReadOnlyList<string>> ListUploadsAsync(string key, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>The SDK reports exhausted retries as an <see cref="AggregateException"/>.</summary>
    public int? StatusOf(Exception failure) => failure switch
    {
        RequestFailedException e => e.Status,
        AuthenticationFailedException => 401,
        AggregateException => 0,
        _ => null,
    };

    /// <summary>
    /// Drops the response headers after the first line. Authentication errors list their causes there, so they stay whole.
    /// </summary>
    public string CauseOf(Exception failure) => failure is AuthenticationFailedException ? failure.Message : failure.Message.Split('\n')[0];

    private static string Version(ETag etag) => etag.ToString().Trim('"');

    private static bool IsMissing(RequestFailedException e) => e.Status == 404 && e.ErrorCode != "ContainerNotFound";

    /// <summary>An account with a hierarchical namespace lists its folders as empty blobs.</summary>
    private static bool IsFolder(IDictionary<string, string>? metadata) => metadata?.ContainsKey("hdi_isfolder") == true;

    private static RequestFailedException TrailingDot() =>
        new(400, "Azure drops a dot at the end of a file's or folder's name, and would use another path. Remove the dot");

    /// <summary>Only writes check the folders, because a table's log may name existing files in such a folder.</summary>
    private void CheckNewName(string key)
    {
        if ($"{settings.Prefix}{key}/".Contains("./", StringComparison.Ordinal))
            throw TrailingDot();
    }

    private BlockBlobClient Blob(string key) =>
        key.EndsWith('.') ? throw TrailingDot() : _container.GetBlockBlobClient(settings.Prefix + key);

    private async Task<BlobProperties?> HeadAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            return await Blob(key).GetPropertiesAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        }
        catch (RequestFailedException e) when (IsMissing(e))
        {
            return null;
        }
        catch (RequestFailedException e) when (e.Status == 404)
        {
            // A HEAD response has no body, and thus no error message.
            throw new RequestFailedException(e.Status, $"The container {settings.Bucket} does not exist.", e.ErrorCode, e);
        }
    }
}
