// All tabs share the login, but a connection keeps the user who opened it. So the page starts again when another tab signs in or out.
{
  const login = () => document.cookie.match(/(?:^|; )shop-login=([^;]*)/)?.[1];
  const first = login();
  const timer = setInterval(() => {
    if (login() === first) return;
    clearInterval(timer);
    location.reload();
  }, 250);
}
