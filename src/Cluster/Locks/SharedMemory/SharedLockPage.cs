namespace Cluster.Locks.SharedMemory;

/// <summary>The mapped page of one lock, in use by callers of this process.</summary>
internal sealed class SharedLockPage
{
    public SharedLockPage(string name, MappedFile file, SharedLock protocol)
    {
        Name = name;
        File = file;
        Lock = protocol;
        Unused = new LinkedListNode<SharedLockPage>(this);
    }

    public string Name { get; }

    public MappedFile File { get; }

    public SharedLock Lock { get; }

    /// <summary>The page's reference count.</summary>
    public int Users { get; set; }

    /// <summary>The page's node in the list of unused pages.</summary>
    public LinkedListNode<SharedLockPage> Unused { get; }
}
