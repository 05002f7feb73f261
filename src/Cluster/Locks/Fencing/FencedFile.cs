using System.Globalization;
using System.Text;
using Cluster.Shared;

namespace Cluster.Locks.Fencing;

/// <summary>
/// A file that only the newest holder of a lock can replace. The newest accepted fencing token is stored next to it, in <c>NAME.fence</c>.
/// Any program can read the file directly.
/// </summary>
/// <remarks>
/// <para>Once a token is accepted, no call with an older token changes the file. This holds for all processes on the machine, even if some
/// are killed or paused. Readers never see a partial write. A write that has returned survives a power loss.</para>
/// <para>The file must be on a local file system, and all writes must go through this class. The class compares the token and replaces the
/// file under an operating system lock on <c>NAME.fence</c>. A process that is paused during a call blocks the others until it resumes or
/// is killed.</para>
/// </remarks>
/// <example><code>
/// await using var held = await cluster.Locks.AcquireAsync("report", cancellationToken);
/// await new FencedFile("report.json").WriteAsync(json, held.FencingToken, cancellationToken);
/// </code></example>
public sealed class FencedFile
{
    private const int TokenDigits = 19;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(5);

    private readonly string _fence;

    /// <summary>Initializes a fenced file. The file does not have to exist, but its folder must.</summary>
    /// <exception cref="ArgumentException">The path is empty.</exception>
    public FencedFile(string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        Path = System.IO.Path.GetFullPath(path);
        _fence = Path + ".fence";
    }

    /// <summary>Gets the full path of the file.</summary>
    public string Path { get; }

    /// <summary>Replaces the content of the file atomically.</summary>
    /// <param name="content">The new content.</param>
    /// <param name="token">The fencing token of the lock that guards the file. Must be greater than 0.</param>
    /// <param name="cancellationToken">Cancels the call. A call that is canceled while it waits for another changes nothing.</param>
    /// <exception cref="StaleTokenException">A newer token was already accepted.</exception>
    public async Task WriteAsync(ReadOnlyMemory<byte> content, long token, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(FencedFile));
        using var fence = await EnterAsync(token, cancellationToken).ConfigureAwait(false);
        var temporary = $"{Path}.{Guid.NewGuid():N}.tmp";
        try
        {
            using (var file = Disk.CreateDraft(temporary, Path))
            {
                await file.WriteAsync(content, cancellationToken).ConfigureAwait(false);
                Disk.Flush(file);
            }

            Disk.ReplaceContent(temporary, Path);
        }
        catch
        {
            Disk.Delete(temporary);
            throw;
        }

        Disk.FlushFolder(System.IO.Path.GetDirectoryName(Path)!);
    }

    /// <inheritdoc cref="WriteAsync(ReadOnlyMemory{byte}, long, CancellationToken)"/>
    public Task WriteAsync(string content, long token, CancellationToken cancellationToken = default) =>
        WriteAsync(Encoding.UTF8.GetBytes(content), token, cancellationToken);

    /// <summary>
    /// Reads the content, or returns null if the file does not exist. Older tokens are rejected from then on, so a former holder cannot
    /// write between this read and the caller's next write.
    /// </summary>
    /// <exception cref="StaleTokenException">A newer token was already accepted.</exception>
    public async Task<byte[]?> ReadAsync(long token, CancellationToken cancellationToken = default)
    {
        using var fence = await EnterAsync(token, cancellationToken).ConfigureAwait(false);
        return File.Exists(Path) ? await File.ReadAllBytesAsync(Path, cancellationToken).ConfigureAwait(false) : null;
    }

    /// <summary>Locks the fence file and raises its token. The caller disposes the stream to release the lock.</summary>
    private async Task<FileStream> EnterAsync(long token, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(token);
        var fence = await OpenAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var newest = Read(fence);
            if (token < newest)
                throw new StaleTokenException(Path, token, newest);
            if (token > newest)
                Write(fence, token);
            return fence;
        }
        catch
        {
            await fence.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Opens the fence file exclusively. .NET takes an operating system lock for this, which is released even if the process is killed.
    /// </summary>
    private Task<FileStream> OpenAsync(CancellationToken cancellationToken) =>
        new Retry(TimeProvider.System, e => e is IOException failure && IsInUse(failure)).Every(RetryDelay).RunAsync(
            () => Task.FromResult(new FileStream(_fence, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None, bufferSize: 0)),
            cancellationToken);

    /// <summary>EWOULDBLOCK on Linux and on macOS, ERROR_SHARING_VIOLATION on Windows.</summary>
    private static bool IsInUse(IOException e) => e.HResult is 11 or 35 or unchecked((int)0x80070020);

    private long Read(FileStream fence)
    {
        Span<byte> digits = stackalloc byte[TokenDigits];
        return fence.ReadAtLeast(digits, TokenDigits, throwOnEndOfStream: false) switch
        {
            0 => 0, // the fence is new, or its creator was killed before writing a token or any content
            TokenDigits when long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var newest) => newest,
            _ => throw new InvalidDataException(
                $"{_fence} should hold a fencing token of {TokenDigits} digits, and does not. Only FencedFile may write to it."),
        };
    }

    /// <summary>Writes the token in one fixed-width write, so that a crash leaves either the old or the new token.</summary>
    private static void Write(FileStream fence, long token)
    {
        fence.Position = 0;
        fence.Write(Encoding.ASCII.GetBytes(token.ToString("D19", CultureInfo.InvariantCulture)));
        Disk.Flush(fence);
    }
}
