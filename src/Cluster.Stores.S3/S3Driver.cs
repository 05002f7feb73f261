using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using Amazon.S3.Model;
using Cluster.Silo.Stores;

namespace Cluster.Stores.S3;

/// <summary>A store in an S3 bucket. An upload's ID is a mark for the object's metadata, a colon, and the server's ID.</summary>
internal sealed class S3Driver(StoreSettings settings) : IStoreDriver, IDisposable
{
    private const string MarkHeader = "x-amz-meta-clusterupload";
    private const int MaxAttempts = 5;

    /// <summary>
    /// S3's own default. SeaweedFS gzips a part that is labeled as text, or as application/octet-stream and looks like text. It then
    /// unpacks the whole part for every range that is read.
    /// </summary>
    private const string ContentType = "binary/octet-stream";

    /// <summary>Cloudflare R2 allows one write a second to a key.</summary>
    private static readonly TimeSpan ThrottledInterval = TimeSpan.FromSeconds(1.1);

    private readonly AmazonS3Client _client = Connect(settings);

    /// <summary>Amazon reserves these suffixes for the buckets of S3 Express and their access points.</summary>
    private bool IsDirectoryBucket =>
        settings.Bucket.EndsWith("--x-s3", StringComparison.Ordinal) || settings.Bucket.EndsWith("--xa-s3", StringComparison.Ordinal);

    public async IAsyncEnumerable<StoredFile> ListAsync(
        string prefix, bool recursive, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ListObjectsV2Request { BucketName = settings.Bucket, Prefix = Full(prefix), Delimiter = recursive ? null : "/" };
        await foreach (var page in _client.Paginators.ListObjectsV2(request).Responses.WithCancellation(cancellationToken)
            .ConfigureAwait(false))
        {
            foreach (var folder in page.CommonPrefixes ?? [])
                yield return StoredFile.Folder(folder[settings.Prefix.Length..]);

            foreach (var file in (page.S3Objects ?? []).Where(file => file.Key != settings.Prefix))
                yield return Describe(file.Key[settings.Prefix.Length..], file.Size ?? 0, file.LastModified, file.ETag);
        }
    }

    public async Task<StoredFile?> FindAsync(string key, CancellationToken cancellationToken) =>
        await HeadAsync(key, cancellationToken).ConfigureAwait(false) is { } head
            ? Describe(key, head.ContentLength, head.LastModified, head.ETag)
            : null;

    public async Task<Stream?> OpenAsync(StoredFile file, long offset, long length, CancellationToken cancellationToken)
    {
        var request = new GetObjectRequest
        {
            BucketName = settings.Bucket,
            Key = Full(file.Key),
            EtagToMatch = $"\"{file.Version}\"",
            ByteRange = new ByteRange(offset, offset + length - 1),
        };
        try
        {
            var response = await _client.GetObjectAsync(request, cancellationToken).ConfigureAwait(false);
            var isCurrent = response.ETag?.Trim('"') == file.Version;
            if (isCurrent && response.ContentLength == length)
                return response.ResponseStream;

            response.Dispose();
            return isCurrent ? throw Unsupported("the server returned a different range than was requested") : null;
        }
        catch (AmazonS3Exception e)
            when (e.StatusCode is HttpStatusCode.PreconditionFailed or HttpStatusCode.RequestedRangeNotSatisfiable || IsMissing(e))
        {
            return null;
        }
        catch (AmazonS3Exception e) when (MayBeMissing(e))
        {
            if (await IsListedAsync(file.Key, cancellationToken).ConfigureAwait(false))
                throw;

            return null;
        }
    }

    public async Task<bool> PutAsync(string key, ReadOnlyMemory<byte> content, bool overwrite, CancellationToken cancellationToken)
    {
        try
        {
            await RetryAsync(() => _client.PutObjectAsync(NewRequest(), cancellationToken), cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.PreconditionFailed && !overwrite)
        {
            return false;
        }

        PutObjectRequest NewRequest() => new()
        {
            BucketName = settings.Bucket,
            Key = Full(key),
            InputStream = AsStream(content),
            MD5Digest = ChecksumOf(content),
            ContentType = ContentType,
            IfNoneMatch = overwrite ? null : "*",
            UseChunkEncoding = false,
        };
    }

    public Task DeleteAsync(string key, CancellationToken cancellationToken) =>
        RetryAsync(() => _client.DeleteObjectAsync(settings.Bucket, Full(key), cancellationToken), cancellationToken);

    public async Task<string> BeginAsync(string key, CancellationToken cancellationToken)
    {
        var mark = Guid.NewGuid().ToString("N");
        var request = new InitiateMultipartUploadRequest { BucketName = settings.Bucket, Key = Full(key), ContentType = ContentType };
        request.Metadata[MarkHeader] = mark;
        return $"{mark}:{(await _client.InitiateMultipartUploadAsync(request, cancellationToken).ConfigureAwait(false)).UploadId}";
    }

    public async Task<string> PutPartAsync(
        string key, string uploadId, int number, ReadOnlyMemory<byte> content, CancellationToken cancellationToken)
    {
        var request = new UploadPartRequest
        {
            BucketName = settings.Bucket,
            Key = Full(key),
            UploadId = ServerId(uploadId),
            PartNumber = number,
            InputStream = AsStream(content),
            MD5Digest = ChecksumOf(content),
            UseChunkEncoding = false,
        };
        return (await _client.UploadPartAsync(request, cancellationToken).ConfigureAwait(false)).ETag;
    }

    public async Task<bool> CompleteAsync(string key, string uploadId, IReadOnlyList<string> tags, CancellationToken cancellationToken)
    {
        var request = new CompleteMultipartUploadRequest
        {
            BucketName = settings.Bucket,
            Key = Full(key),
            UploadId = ServerId(uploadId),
            PartETags = [.. tags.Select((tag, i) => new PartETag(i + 1, tag))],
        };
        try
        {
            await _client.CompleteMultipartUploadAsync(request, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (AmazonS3Exception e) when (IsMissing(e))
        {
            return (await HeadAsync(key, cancellationToken).ConfigureAwait(false))?.Metadata[MarkHeader] == uploadId.Split(':')[0];
        }
    }

    public async Task AbortAsync(string key, string uploadId, CancellationToken cancellationToken)
    {
        try
        {
            await _client.AbortMultipartUploadAsync(settings.Bucket, Full(key), ServerId(uploadId), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (AmazonS3Exception e) when (IsMissing(e))
        {
            // The upload was already completed or aborted.
        }
    }

    public async Task<IReadOnlyList<string>> ListUploadsAsync(string key, CancellationToken cancellationToken)
    {
        // A directory bucket takes only a folder as the prefix, and MinIO only a whole key.
        var prefix = IsDirectoryBucket ? key[..(key.LastIndexOf('/') + 1)] : key;
        var request = new ListMultipartUploadsRequest { BucketName = settings.Bucket, Prefix = Full(prefix) };
        return await _client.Paginators.ListMultipartUploads(request).Responses.SelectMany(page => page.MultipartUploads ?? [])
            .Where(upload => upload.Key == Full(key)).Select(upload => $":{upload.UploadId}")
            .ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>S3 can report a failed completion in a response with status 200.</summary>
    public int? StatusOf(Exception failure) => failure switch
    {
        ProfileNotFoundException or ProcessAWSCredentialException => 401,
        AmazonClientException when failure.Message.StartsWith("Failed to resolve AWS credentials", StringComparison.Ordinal) => 401,
        AmazonClientException { InnerException: AmazonServiceException { StatusCode: HttpStatusCode.Forbidden } } => 403,
        AmazonServiceException { StatusCode: HttpStatusCode.OK } or AmazonClientException => 0,
        AmazonServiceException { ErrorCode: "RequestTimeout" or "ConditionalRequestConflict" } => 0,
        AmazonServiceException e => (int)e.StatusCode,
        _ => null,
    };

    public void Dispose() => _client.Dispose();

    private static AmazonS3Client Connect(StoreSettings settings)
    {
        // Set the endpoint first. Without one, the SDK would query the instance metadata service for a region.
        var options = settings.Options;
        var config = settings.Endpoint is { } endpoint
            ? new AmazonS3Config { ServiceURL = endpoint.AbsoluteUri, AuthenticationRegion = options.Region, ForcePathStyle = true }
            : new AmazonS3Config { RegionEndpoint = RegionEndpoint.GetBySystemName(options.Region) };
        config.DefaultConfigurationMode = DefaultConfigurationMode.Standard;
        config.IgnoreConfiguredEndpointUrls = true;
        config.Timeout = TimeSpan.FromSeconds(100);

        // Some servers store the framing of the optional checksums as content. The request's signature already covers the content.
        config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
        config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        var client = settings.UsesPlatform ? new AmazonS3Client(config) : new AmazonS3Client(options.AccessKey, options.SecretKey, config);
        client.BeforeRequestEvent += (_, e) =>
        {
            // The request has no property for the header.
            if (e is WebServiceRequestEventArgs { Request: UploadPartRequest } part)
                part.Headers["Content-Type"] = ContentType;
        };
        return client;
    }

    private static StoredFile Describe(string key, long length, DateTime? modified, string? etag) => new(
        key, length, (modified ?? DateTime.UnixEpoch).ToUniversalTime(),
        etag?.Trim('"') is { Length: > 0 } version ? version
            : length == 0 ? "empty"
            : throw Unsupported("the server sends no ETag, so changes to the file would go unnoticed"));

    private static AmazonS3Exception Unsupported(string message) => new(message) { StatusCode = HttpStatusCode.BadRequest };

    private static bool IsMissing(AmazonS3Exception e) => e.StatusCode == HttpStatusCode.NotFound && e.ErrorCode != "NoSuchBucket";

    private static string ServerId(string uploadId) => uploadId.Split(':', 2)[^1];

    private static MemoryStream AsStream(ReadOnlyMemory<byte> content) => MemoryMarshal.TryGetArray(content, out var bytes)
        ? new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count, writable: false)
        : new MemoryStream(content.ToArray());

    private static async Task RetryAsync(Func<Task> write, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await write().ConfigureAwait(false);
                return;
            }
            catch (AmazonS3Exception e) when (e.ErrorCode == "ConditionalRequestConflict" && attempt < MaxAttempts)
            {
                // A concurrent write to this key is in progress, and may still fail.
                await Task.Delay(50 * attempt, cancellationToken).ConfigureAwait(false);
            }
            catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.TooManyRequests && attempt < MaxAttempts)
            {
                await Task.Delay(ThrottledInterval, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private string Full(string key) => settings.Prefix + key;

    /// <summary>A bucket with Object Lock requires a checksum. Directory buckets support neither Object Lock nor MD5.</summary>
    [SuppressMessage("Security", "CA5351", Justification = "The protocol prescribes MD5. The signature protects the content.")]
    private string? ChecksumOf(ReadOnlyMemory<byte> content) =>
        IsDirectoryBucket ? null : Convert.ToBase64String(MD5.HashData(content.Span));

    /// <summary>S3 answers 403 for a missing key unless the caller may list the bucket. A policy may allow only a prefix.</summary>
    private bool MayBeMissing(AmazonS3Exception e) => e.StatusCode == HttpStatusCode.Forbidden && !IsDirectoryBucket;

    private async Task<bool> IsListedAsync(string key, CancellationToken cancellationToken)
    {
        // A key sorts before all others that begin with it.
        var request = new ListObjectsV2Request { BucketName = settings.Bucket, Prefix = Full(key), MaxKeys = 1 };
        var page = await _client.ListObjectsV2Async(request, cancellationToken).ConfigureAwait(false);
        return page.S3Objects is [var first, ..] && first.Key == request.Prefix;
    }

    private async Task<GetObjectMetadataResponse?> HeadAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            return await _client.GetObjectMetadataAsync(settings.Bucket, Full(key), cancellationToken).ConfigureAwait(false);
        }
        catch (AmazonS3Exception e) when (IsMissing(e))
        {
            return null;
        }
        catch (AmazonS3Exception e) when (MayBeMissing(e))
        {
            // If the key is listed, either access is denied or another writer has just created it.
            return await IsListedAsync(key, cancellationToken).ConfigureAwait(false)
                ? await _client.GetObjectMetadataAsync(settings.Bucket, Full(key), cancellationToken).ConfigureAwait(false)
                : null;
        }
    }
}
