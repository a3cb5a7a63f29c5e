// Who is logged in. The token is in the storage of this tab, and goes with it.

const tokenName = "veche-token";
const userName = "veche-user";
const localName = "veche-local";

export const session = {
  get token() { return sessionStorage.getItem(tokenName); },
  get user() { return sessionStorage.getItem(userName); },
  /** The token is from a login without a majority: only this member accepts it, and only for some reads. */
  get isLocal() { return sessionStorage.getItem(localName) === "true"; },
  begin(user, token, isLocal) {
    sessionStorage.setItem(localName, isLocal);
    sessionStorage.setItem(userName, user);
    sessionStorage.setItem(tokenName, token);
  },
  end() {
    sessionStorage.removeItem(localName);
    sessionStorage.removeItem(userName);
    sessionStorage.removeItem(tokenName);
  },
};
