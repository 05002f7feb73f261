using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Silo.Data.Blocks;

/// <summary>Makes the containers of a silo's blocks, which share one memory budget and one work folder.</summary>
internal sealed class BlockStore(BlockMemory memory, WorkFolder folder)
{
    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<WorkFolder>();
        services.TryAddSingleton<BlockMemory>();
        services.TryAddSingleton<BlockStore>();
    }

    public SegmentSet Create(int segments) => new(segments, memory, folder);

    /// <summary>Opens a new file in the work folder, which is deleted when it is closed.</summary>
    public Stream CreateScratchFile() => new FileStream(folder.CreateFile(), FileAccess.ReadWrite, bufferSize: 0);
}
