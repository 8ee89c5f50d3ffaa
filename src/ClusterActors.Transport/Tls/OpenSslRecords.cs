using System.Buffers;
using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using ClusterActors.Transport.Connections;

namespace ClusterActors.Transport.Tls;

/// <summary>
/// Has OpenSSL encrypt and decrypt the records of a connection on which .NET's own TLS has agreed with the far end. <see cref="SslStream"/> does the same by way of tasks and copies, which cost more
/// than the cipher where messages are short.
/// </summary>
/// <remarks>
/// The session belongs to the stream and ends with it; after that nothing here may be called. Nor may the stream read or write any more, but it still says goodbye.
/// OpenSSL gives back the two buffers of a session, 17 KiB each, whenever they are empty (SSL_MODE_RELEASE_BUFFERS): most clients are silent most of the time, and the buffers are most of what TLS
/// holds for one.
/// </remarks>
internal sealed unsafe class OpenSslRecords
{
    // More than any cipher adds to a record.
    private const int MostAdded = 256;

    // Named after ssl.h and bio.h of OpenSSL 3.
    private const int ControlMode = 33;
    private const int ControlReadAhead = 41;
    private const nint ReleaseBuffers = 0x10;
    private const int WantsToRead = 2;
    private const int HasEnded = 6;
    private const int MemoryBio = 0x401;
    private const long Version3 = 0x3000_0000;
    private const long Version4 = 0x4000_0000;

    // The most that one record holds (RFC 8446 section 5.1).
    private const int RecordSize = 16 * 1024;

    // Private to .NET: where a later version has it no more, the stream does the work itself, and connections hold their buffers.
    private static readonly FieldInfo? Context = typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic);
    private static readonly Calls? OpenSsl = Calls.Find();

    private readonly Calls _calls;
    private readonly SafeHandle _handle;
    private readonly nint _session;
    private readonly nint _input;
    private readonly nint _output;

    private OpenSslRecords(Calls calls, SafeHandle handle)
    {
        _calls = calls;
        _handle = handle;
        _session = handle.DangerousGetHandle();
        _input = calls.InputOf(_session);
        _output = calls.OutputOf(_session);
    }

    /// <summary>Whether OpenSSL can be reached here.</summary>
    public static bool AreAtHand => OpenSsl is not null && Context is not null;

    /// <summary>Why nothing can be decrypted or encrypted any more, in words.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether the far end has said that it sends no more.</summary>
    public bool IsEnded { get; private set; }

    /// <summary>Decrypted bytes of the last record for which there was no room.</summary>
    public int Left { get; private set; }

    /// <summary>Takes over from a stream on which both sides have agreed.</summary>
    /// <returns><see langword="null"/> where that is not possible.</returns>
    public static OpenSslRecords? Of(SslStream stream)
    {
        if (OpenSsl is null || Context?.GetValue(stream) is not SafeHandle { IsInvalid: false, IsClosed: false } handle)
            return null;
        var records = new OpenSslRecords(OpenSsl, handle);
        if (!records.AreInMemory)
            return null;
        OpenSsl.Control(records._session, ControlMode, ReleaseBuffers, 0);

        // It is given one whole record at a time, and takes header and body with one call.
        OpenSsl.Control(records._session, ControlReadAhead, 1, 0);
        return records;
    }

    /// <summary>Decrypts one record, or goes on with the last one when <see cref="Left"/> says so.</summary>
    /// <param name="record">The whole record, or nothing. It may be where <paramref name="target"/> is.</param>
    /// <param name="target">Where to put what is in it.</param>
    /// <param name="answer">Takes what TLS itself has to say to it.</param>
    /// <returns>How many bytes; 0 for a record that is only for TLS itself.</returns>
    public int Decrypt(ReadOnlySpan<byte> record, Span<byte> target, OutputBuffer answer)
    {
        int count;
        fixed (byte* source = record, destination = target)
        {
            if (record.Length > 0 && _calls.Put(_input, source, record.Length) != record.Length)
                return Fail();
            count = _calls.Read(_session, destination, target.Length);
        }

        // What has fitted leaves nothing behind.
        Left = count == target.Length ? _calls.Pending(_session) : 0;
        if (count <= 0)
        {
            Judge(count);
            TakeOutput(answer, 0);
        }

        GC.KeepAlive(_handle);
        return Math.Max(0, count);
    }

    /// <summary>Encrypts bytes, as few records as they take.</summary>
    public void Encrypt(ReadOnlySpan<byte> bytes, OutputBuffer target)
    {
        while (bytes.Length > 0 && Failure is null)
        {
            var part = bytes[..Math.Min(bytes.Length, RecordSize)];
            fixed (byte* source = part)
            {
                if (_calls.Write(_session, source, part.Length) != part.Length)
                    Fail();
            }

            TakeOutput(target, part.Length);
            bytes = bytes[part.Length..];
        }

        GC.KeepAlive(_handle);
    }

    // Otherwise the stream has another way to hand over what is encrypted.
    private bool AreInMemory => _input != 0 && _output != 0 && _calls.TypeOf(_input) == MemoryBio && _calls.TypeOf(_output) == MemoryBio;

    private void Judge(int result)
    {
        // This first, since it clears the errors: SSL_get_error would take those that others have left on this thread for the session's.
        var reason = _calls.Explain();
        var error = _calls.ErrorOf(_session, result);
        if (error == HasEnded)
            IsEnded = true;
        else if (error != WantsToRead)
            Failure ??= reason;
    }

    /// <param name="target">Where to put it.</param>
    /// <param name="length">How much there is at least.</param>
    private void TakeOutput(OutputBuffer target, int length)
    {
        int count, most;
        do
        {
            var room = target.GetSpan(length + MostAdded);
            most = room.Length;
            fixed (byte* destination = room)
                count = _calls.Take(_output, destination, most);
            target.Advance(Math.Max(0, count));
        }
        while (count == most);

        if (target.Length == 0)
            target.Dispose();
    }

    private int Fail()
    {
        Failure ??= _calls.Explain();
        return 0;
    }

    /// <summary>What is called of OpenSSL 3.</summary>
    private sealed class Calls
    {
        private readonly delegate* unmanaged<nuint> _peekError;
        private readonly delegate* unmanaged<void> _clearErrors;
        private readonly delegate* unmanaged<nuint, byte*> _reason;

        private Calls(nint ssl, nint crypto)
        {
            Read = (delegate* unmanaged<nint, byte*, int, int>)NativeLibrary.GetExport(ssl, "SSL_read");
            Write = (delegate* unmanaged<nint, byte*, int, int>)NativeLibrary.GetExport(ssl, "SSL_write");
            Pending = (delegate* unmanaged<nint, int>)NativeLibrary.GetExport(ssl, "SSL_pending");
            ErrorOf = (delegate* unmanaged<nint, int, int>)NativeLibrary.GetExport(ssl, "SSL_get_error");
            Control = (delegate* unmanaged<nint, int, nint, nint, nint>)NativeLibrary.GetExport(ssl, "SSL_ctrl");
            InputOf = (delegate* unmanaged<nint, nint>)NativeLibrary.GetExport(ssl, "SSL_get_rbio");
            OutputOf = (delegate* unmanaged<nint, nint>)NativeLibrary.GetExport(ssl, "SSL_get_wbio");
            Put = (delegate* unmanaged<nint, byte*, int, int>)NativeLibrary.GetExport(crypto, "BIO_write");
            Take = (delegate* unmanaged<nint, byte*, int, int>)NativeLibrary.GetExport(crypto, "BIO_read");
            TypeOf = (delegate* unmanaged<nint, int>)NativeLibrary.GetExport(crypto, "BIO_method_type");
            _peekError = (delegate* unmanaged<nuint>)NativeLibrary.GetExport(crypto, "ERR_peek_error");
            _clearErrors = (delegate* unmanaged<void>)NativeLibrary.GetExport(crypto, "ERR_clear_error");
            _reason = (delegate* unmanaged<nuint, byte*>)NativeLibrary.GetExport(crypto, "ERR_reason_error_string");
        }

        public delegate* unmanaged<nint, byte*, int, int> Read { get; }

        public delegate* unmanaged<nint, byte*, int, int> Write { get; }

        public delegate* unmanaged<nint, int> Pending { get; }

        public delegate* unmanaged<nint, int, int> ErrorOf { get; }

        public delegate* unmanaged<nint, int, nint, nint, nint> Control { get; }

        public delegate* unmanaged<nint, nint> InputOf { get; }

        public delegate* unmanaged<nint, nint> OutputOf { get; }

        public delegate* unmanaged<nint, byte*, int, int> Put { get; }

        public delegate* unmanaged<nint, byte*, int, int> Take { get; }

        public delegate* unmanaged<nint, int> TypeOf { get; }

        // .NET has loaded both libraries already, and by these names the same ones are found.
        public static Calls? Find()
        {
            if (!OperatingSystem.IsLinux() || SafeEvpPKeyHandle.OpenSslVersion is < Version3 or >= Version4
                || !NativeLibrary.TryLoad("libssl.so.3", out var ssl) || !NativeLibrary.TryLoad("libcrypto.so.3", out var crypto))
            {
                return null;
            }

            try
            {
                return new Calls(ssl, crypto);
            }
            catch (EntryPointNotFoundException)
            {
                return null;
            }
        }

        /// <summary>What has just gone wrong.</summary>
        public string Explain()
        {
            var reason = Marshal.PtrToStringUTF8((nint)_reason(_peekError()));
            _clearErrors();
            return reason ?? "TLS has failed";
        }
    }
}
